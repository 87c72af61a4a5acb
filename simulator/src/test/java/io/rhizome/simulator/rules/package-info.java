// SPDX-License-Identifier: Apache-2.0
/** Architecture rules and their tests. */
@NullMarked
package io.rhizome.simulator.rules;

import org.jspecify.annotations.NullMarked;
