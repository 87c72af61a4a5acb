// SPDX-License-Identifier: Apache-2.0
/**
 * The commands of operators during a storm, and the promises of policy. Start at {@link
 * io.rhizome.storm.activities.operator.Operators}.
 */
@NullMarked
package io.rhizome.storm.activities.operator;

import org.jspecify.annotations.NullMarked;
