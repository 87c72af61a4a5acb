// SPDX-License-Identifier: Apache-2.0
/**
 * Fetches models from peers, through the port {@code SwarmCalls}. Start reading at {@code
 * ModelDownloads}.
 *
 * <p>A download: {@code Models} -> {@code ModelDownloads} -> {@code ModelFetcher} -> {@code
 * FileFetch} -> {@code Download}, with {@code ChunkChoice} and {@code DelayWindow} -> {@code
 * GrpcModelSource} -> the peer's {@code ModelService} -> {@code ModelExports}, which asks {@code
 * ExportRights} and {@code Audience}; then {@code ModelLoader}.
 */
@NullMarked
package io.rhizome.node.models.download;

import org.jspecify.annotations.NullMarked;
