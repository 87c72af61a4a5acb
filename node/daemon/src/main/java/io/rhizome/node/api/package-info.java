// SPDX-License-Identifier: Apache-2.0
/**
 * Logic shared by the gRPC and REST servers in the subpackages: model metadata for the Open
 * Inference Protocol and Triton's extensions, and a tenant's view of jobs.
 *
 * <p>Start reading at {@link io.rhizome.node.api.ServedModels}. Depends on {@code access}, {@code
 * jobs}, {@code models}, {@code serving} and {@code protocol}.
 */
@NullMarked
package io.rhizome.node.api;

import org.jspecify.annotations.NullMarked;
