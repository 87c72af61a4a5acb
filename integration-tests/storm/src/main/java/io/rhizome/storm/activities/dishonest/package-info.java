// SPDX-License-Identifier: Apache-2.0
/**
 * A member that a thief has tampered with. Start at {@link
 * io.rhizome.storm.activities.dishonest.Dishonesty}. The product has no code for it.
 */
@NullMarked
package io.rhizome.storm.activities.dishonest;

import org.jspecify.annotations.NullMarked;
