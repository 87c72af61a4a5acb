// SPDX-License-Identifier: Apache-2.0
/**
 * The checks that both {@code rhizome doctor} and a running node make of their machine. They
 * contact only the node's engines. Start reading at {@link
 * io.rhizome.node.cli.local.checks.Checkup}.
 */
@NullMarked
package io.rhizome.node.cli.local.checks;

import org.jspecify.annotations.NullMarked;
