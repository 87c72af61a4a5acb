// SPDX-License-Identifier: Apache-2.0
/**
 * Reads the models of other servers: the repositories of Triton, and the archives of TorchServe.
 * Runs a model only through {@code convert}. Start reading at {@link
 * io.rhizome.node.cli.servers.ServerModel}.
 */
@NullMarked
package io.rhizome.node.cli.servers;

import org.jspecify.annotations.NullMarked;
