// SPDX-License-Identifier: Apache-2.0
/**
 * The one way into a node for the inference requests of clients and jobs. Start at {@code
 * IngressRequest.run}, which lists the steps of a request in their order.
 *
 * <p>A {@code Converter} brings a body into the protocol of its model. {@code TensorConverter}
 * takes the Open Inference Protocol, and {@code EngineApiConverter} the APIs of engines. Either
 * makes the one {@link io.rhizome.node.serving.dispatch.InboundRequest}. Every response and every
 * refusal ends in {@code AccountedResponse}, which gives the request's statistics to the quota and
 * the counters.
 *
 * <p>An embedding by a model in a node: {@code EngineApiConverter} -> {@code TaskRoute} -> {@code
 * Serving} -> {@code TaskResponse} -> {@code LanguageModelCall.onResponse}.
 *
 * <p>Depends on {@code policy.access}, {@code dispatch} and the formats in {@code api}.
 */
@NullMarked
package io.rhizome.node.serving.ingress;

import org.jspecify.annotations.NullMarked;
