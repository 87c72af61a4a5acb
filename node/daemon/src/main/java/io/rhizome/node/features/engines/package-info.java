// SPDX-License-Identifier: Apache-2.0
/**
 * Engines attached to this node: servers such as Ollama, llama.cpp or vLLM that it reaches by HTTP.
 * Start reading at {@link io.rhizome.node.features.engines.EngineRegistry}, which implements the
 * port in {@code engines.call}.
 */
@NullMarked
package io.rhizome.node.features.engines;

import org.jspecify.annotations.NullMarked;
