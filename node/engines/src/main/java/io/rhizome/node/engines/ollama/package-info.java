// SPDX-License-Identifier: Apache-2.0
/**
 * Manages the models of Ollamas: copies them between peers, loads, stops and removes them. Depends
 * on {@code engines} and {@code placement}. Start reading at {@link
 * io.rhizome.node.engines.ollama.OllamaModels}.
 *
 * <p>A copy: {@code OllamaModels} -> {@code Arrivals} -> {@code ModelCopy}, which lets Ollama pull
 * from a {@code LoopbackRegistry} -> {@code LayerReader}, which drives the swarm's {@code Download}
 * -> {@code OllamaPeers} -> each holder's {@code OllamaPeerService} -> {@code OllamaExports} ->
 * {@code OllamaDirectory}.
 *
 * <p>The receiving Ollama writes, verifies and resumes its own files. So its node needs no access
 * to them, and keeps no second copy.
 */
@NullMarked
package io.rhizome.node.engines.ollama;

import org.jspecify.annotations.NullMarked;
