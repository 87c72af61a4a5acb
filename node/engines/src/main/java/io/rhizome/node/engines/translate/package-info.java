// SPDX-License-Identifier: Apache-2.0
/**
 * Translates requests for engines that lack the client's API, and their answers back: Ollama's API
 * to OpenAI's, and {@code dimensions} for GGUF models. Depends on {@code serving.engine}. Start
 * reading at {@link io.rhizome.node.engines.translate.Translator}.
 */
@NullMarked
package io.rhizome.node.engines.translate;

import org.jspecify.annotations.NullMarked;
