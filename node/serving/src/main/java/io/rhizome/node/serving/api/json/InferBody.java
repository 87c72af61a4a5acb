// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import io.rhizome.node.protocol.inference.ModelInferRequest;

/**
 * A parsed request body.
 *
 * @param request the equivalent gRPC message, without model name and version
 * @param outputs the requested output formats
 * @param timeoutMicros {@code parameters.timeout}; 0 if absent
 */
public record InferBody(
    ModelInferRequest.Builder request, OutputForms outputs, long timeoutMicros) {}
