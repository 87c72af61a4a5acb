// SPDX-License-Identifier: Apache-2.0
/**
 * The commands of rollouts. All but {@code status} edit a Rollout document and commit it as {@code
 * apply} does. Start reading at {@link io.rhizome.node.cli.rollout.RolloutCommand}.
 */
@NullMarked
package io.rhizome.node.cli.rollout;

import org.jspecify.annotations.NullMarked;
