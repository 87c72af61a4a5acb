// SPDX-License-Identifier: Apache-2.0
/**
 * Keeps engines from cutting an input that is longer than their context, unless the client permits
 * that. Ollama cuts by default; other engines refuse. Depends on {@code translate}, {@code probe}
 * and {@code serving.engine}. Start reading at {@link io.rhizome.node.engines.context.FittedChat}.
 */
@NullMarked
package io.rhizome.node.engines.context;

import org.jspecify.annotations.NullMarked;
