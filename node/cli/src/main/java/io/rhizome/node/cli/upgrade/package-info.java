// SPDX-License-Identifier: Apache-2.0
/**
 * {@code rhizome upgrade}: turns packages into signed releases, pushes them, and writes and follows
 * the {@code Upgrade} of policy. Start reading at {@link
 * io.rhizome.node.cli.upgrade.UpgradeCommand}. Depends on {@code options}, {@code output}, {@code
 * policy} and {@code previous}.
 */
@NullMarked
package io.rhizome.node.cli.upgrade;

import org.jspecify.annotations.NullMarked;
