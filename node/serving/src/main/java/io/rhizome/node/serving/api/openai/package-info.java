// SPDX-License-Identifier: Apache-2.0
/**
 * The HTTP APIs of language models: OpenAI's, Anthropic's and Ollama's. Answers of engines pass
 * through here on their way to a client.
 *
 * <p>Start reading at {@link io.rhizome.node.serving.api.openai.ResponseRelay}. State machines and
 * pure functions without IO; {@code ports.rest} connects them to the HTTP port.
 *
 * <p>A list of language models: {@code LanguageModelEndpoints} -> {@code LanguageModels} -> {@code
 * EngineDetails} -> the holder's {@code ForwardService} -> {@code EngineRegistry}.
 *
 * <p>Embeddings, ranking or speech by a model in the node: {@code LanguageModelCall} -> {@code
 * Ingress} -> a {@code TaskRoute}, such as {@code Reranking} -> {@code EngineApiConverter} ->
 * {@code Serving}.
 */
@NullMarked
package io.rhizome.node.serving.api.openai;

import org.jspecify.annotations.NullMarked;
