// SPDX-License-Identifier: Apache-2.0
/**
 * Logic shared by the gRPC and REST servers in the subpackages: errors, and model metadata for the
 * Open Inference Protocol and Triton's extensions.
 *
 * <p>Start reading at {@link io.rhizome.node.api.ServedModels}. Depends on {@code access}, {@code
 * models} and {@code serving}, and on none of its subpackages.
 */
@NullMarked
package io.rhizome.node.api;

import org.jspecify.annotations.NullMarked;
