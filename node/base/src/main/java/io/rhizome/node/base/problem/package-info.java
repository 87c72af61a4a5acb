// SPDX-License-Identifier: Apache-2.0
/**
 * The faults that features report to operators. Depends on no other package of the node. Start
 * reading at {@link io.rhizome.node.base.problem.Problem}.
 */
@NullMarked
package io.rhizome.node.base.problem;

import org.jspecify.annotations.NullMarked;
