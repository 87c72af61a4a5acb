// SPDX-License-Identifier: Apache-2.0
/**
 * The HTTP APIs of language models: OpenAI's, Anthropic's and Ollama's. Answers of engines pass
 * through here on their way to a client.
 *
 * <p>Start reading at {@link io.rhizome.node.request.api.openai.AnswerRelay}. State machines and
 * pure functions without IO; {@code api.rest} connects them to the HTTP port.
 */
@NullMarked
package io.rhizome.node.request.api.openai;

import org.jspecify.annotations.NullMarked;
