// SPDX-License-Identifier: Apache-2.0
/**
 * Computers at home on loopback, paired by codes, and their Ollamas. Uses only {@code
 * io.rhizome.it}. Start with {@link io.rhizome.it.household.Household}.
 */
@NullMarked
package io.rhizome.it.household;

import org.jspecify.annotations.NullMarked;
