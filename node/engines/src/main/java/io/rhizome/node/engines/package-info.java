// SPDX-License-Identifier: Apache-2.0
/**
 * Engines attached to this node: servers such as Ollama, llama.cpp or vLLM that it reaches by HTTP.
 * Start reading at {@link io.rhizome.node.engines.EngineRegistry}, which implements the port in
 * {@code serving.engine}.
 *
 * <p>A new engine: {@code EngineValidator} for an operator's, or {@code EngineDiscovery} for a
 * found one -> {@code EngineStore} -> {@code EngineAdvertiser}.
 *
 * <p>A chat at its engine: {@code EngineRouter}, with {@code EngineChoice} -> {@code
 * EngineAttempts} -> {@code AttachedEngine} -> {@code EngineQueue} -> {@code Admission}, limited by
 * {@code EngineSlots}; once admitted, {@code EngineHttp} -> {@code EngineConnections} -> {@code
 * EngineConnection} -> {@code EngineResponseReader}.
 *
 * <p>A token: {@code EngineResponseReader} -> {@code EngineQueue} -> {@code StreamExecution}. It
 * bypasses the listeners between them, which see only the head and the end. {@code
 * EngineForecaster} reads the count of tokens from the request's statistics.
 *
 * <p>A chat in another API: {@code EngineAttempts} -> {@code EngineAdapter}, with {@code
 * Translator} for Ollama's API and {@code StoredResponses} for response ids, which {@code
 * ResponseAffinity} leads back.
 *
 * <p>A chat that the engine refuses: {@code EngineResponseReader} -> {@code EngineErrors} -> {@code
 * EngineAttempts} -> {@code StreamExecution}, with {@code EngineRefusals} -> {@code
 * LanguageModelCall}.
 */
@NullMarked
package io.rhizome.node.engines;

import org.jspecify.annotations.NullMarked;
