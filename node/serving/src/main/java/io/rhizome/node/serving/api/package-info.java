// SPDX-License-Identifier: Apache-2.0
/**
 * The APIs apart from their transport: errors, model metadata for the Open Inference Protocol and
 * Triton's extensions, and in the subpackages the formats of bodies. Both {@code ingress} and
 * {@code ports} use it, and it uses neither. Start reading at {@code ServedModels}.
 */
@NullMarked
package io.rhizome.node.serving.api;

import org.jspecify.annotations.NullMarked;
