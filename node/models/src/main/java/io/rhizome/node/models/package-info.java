// SPDX-License-Identifier: Apache-2.0
/**
 * The models of the mesh: their files ({@code store}, {@code download}, {@code bundles}), what
 * their {@code names} stand for ({@code decisions}), and which nodes hold them ({@code placement},
 * {@code rollout}).
 *
 * <p>This package imports, repairs, exports and looks up the models of one node. Start reading at
 * {@link io.rhizome.node.models.Models}; {@code ModelImport} accepts pushes, and {@code
 * ModelExports} serves the downloads of peers. Its parts, each of which uses only those before it,
 * are {@code support}, {@code store}, {@code loading} and {@code download}. None depends on gRPC.
 *
 * <p>A request for a model without a holder: {@code MissingModels} -> {@code AbsentHolders}.
 *
 * <p>A push: {@code ModelUploadStream} -> {@code Models} -> {@code ModelImport} -> {@code
 * FileModelStore}. The node loads and announces the model: {@code ModelLoader} -> {@code
 * VerifyingLoader} -> {@code Executor}, then {@code Inventory} -> {@code NodeAdvertisement}.
 *
 * <p>A fetch by another node: {@code ModelDownloads} -> {@code ModelFetcher} -> {@code FileFetch}
 * -> {@code Download} -> {@code GrpcModelSource} -> the peer's {@code ModelService} -> {@code
 * ModelExports}.
 */
@NullMarked
package io.rhizome.node.models;

import org.jspecify.annotations.NullMarked;
