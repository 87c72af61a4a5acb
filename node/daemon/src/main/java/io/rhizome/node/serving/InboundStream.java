// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving;

import io.rhizome.node.engines.EngineRequest;
import io.rhizome.node.runtime.Timers;
import io.rhizome.scheduler.Request;
import org.jspecify.annotations.Nullable;

/**
 * A request for an engine's model as it came through one of the doors. Its answer is a stream.
 *
 * @param message the request that the engine gets
 * @param request the data that routing may use
 * @param deadlineNanos the time by which the whole answer must be here, on the {@link
 *     System#nanoTime()} scale; {@link Long#MAX_VALUE} for no such limit
 * @param timers the timers of the connection on which it came
 * @param caller the caller's span; null if it sent none
 */
public record InboundStream(
    EngineRequest message,
    Request request,
    long deadlineNanos,
    Timers timers,
    @Nullable TraceContext caller) {}
