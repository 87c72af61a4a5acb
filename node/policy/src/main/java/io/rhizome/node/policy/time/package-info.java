// SPDX-License-Identifier: Apache-2.0
/**
 * Tells how old a node's policy is and when credentials expire, also if the machine has slept or
 * its clock is wrong. Uses only the values of {@code policy}. Start reading at {@link
 * io.rhizome.node.policy.time.ExpiryClock}.
 */
@NullMarked
package io.rhizome.node.policy.time;

import org.jspecify.annotations.NullMarked;
