// SPDX-License-Identifier: Apache-2.0
/**
 * Imports, verifies, stores, loads and evicts the models of one node.
 *
 * <p>Start reading at {@link io.rhizome.node.models.Models}. {@code ModelImport} accepts pushes,
 * {@code ModelFetcher} downloads from peers through the port {@link
 * io.rhizome.node.models.SwarmCalls}, and {@link io.rhizome.node.models.ModelExports} serves the
 * downloads of peers. This package does not depend on gRPC.
 */
@NullMarked
package io.rhizome.node.models;

import org.jspecify.annotations.NullMarked;
