// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.telemetry;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.serving.dispatch.TraceContext;
import io.rhizome.node.serving.dispatch.Tracing;
import io.rhizome.scheduler.Explanation;
import io.rhizome.scheduler.Request;
import java.util.Locale;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Gives each request a trace id and passes that on, but records nothing. */
public final class TraceIds implements Tracing {
  private static final Pattern PARENT = Pattern.compile("[0-9a-f]{2}-([0-9a-f]{32})-.*");

  private final NodeRuntime runtime;

  public TraceIds(NodeRuntime runtime) {
    this.runtime = runtime;
  }

  @Override
  public Span arrived(Request request, @Nullable TraceContext caller) {
    Matcher parent = PARENT.matcher(caller == null ? "" : caller.traceparent());
    if (caller != null && parent.matches()) {
      return new IdOnly(caller, parent.group(1));
    }
    RandomGenerator random = runtime.random();
    String id = String.format(Locale.ROOT, "%016x%016x", random.nextLong(), random.nextLong());
    // Marked as sampled, so that nodes which do trace go on as they would without a parent.
    String text = String.format(Locale.ROOT, "00-%s-%016x-01", id, random.nextLong());
    return new IdOnly(new TraceContext(text, ""), id);
  }

  private record IdOnly(TraceContext context, String traceId) implements Span {
    @Override
    public boolean isRecorded() {
      return false;
    }

    @Override
    public void decided(Explanation why, Function<NodeId, String> names) {}

    @Override
    public Span forward(String peer) {
      return this;
    }

    @Override
    public Span run() {
      return this;
    }

    @Override
    public void times(long queueNanos, long computeNanos) {}

    @Override
    public void end() {}

    @Override
    public void fail(String why) {}
  }
}
