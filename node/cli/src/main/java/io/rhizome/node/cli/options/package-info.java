// SPDX-License-Identifier: Apache-2.0
/**
 * Options that commands of several subjects share, above all the node to call and the credentials.
 * Depends on no command. Start reading at {@link io.rhizome.node.cli.options.NodeOption}.
 */
@NullMarked
package io.rhizome.node.cli.options;

import org.jspecify.annotations.NullMarked;
