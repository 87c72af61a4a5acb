// SPDX-License-Identifier: Apache-2.0
/** The JSON form of policy, for the console and scripts. */
@NullMarked
package io.rhizome.node.policy.json;

import org.jspecify.annotations.NullMarked;
