// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon;

import io.rhizome.node.models.placement.Failover;
import io.rhizome.node.models.placement.LocalRequests;
import io.rhizome.node.serving.dispatch.Serving;
import io.rhizome.scheduler.Holders;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.placement.VersionKey;
import java.util.function.BiConsumer;
import java.util.function.ObjDoubleConsumer;
import org.jspecify.annotations.Nullable;

/** Shows the request path to placement, which lies below it. */
record RequestsForPlacement(Serving serving) implements LocalRequests {
  @Override
  public Holders holders(String model) {
    return serving.holders(model);
  }

  @Override
  public boolean isPaused() {
    return serving.isPaused();
  }

  @Override
  public void observeStarts(@Nullable ObjDoubleConsumer<Request> observer) {
    serving.counters().observeStarts(observer);
  }

  @Override
  public void forEachVersion(BiConsumer<VersionKey, Totals> action) {
    serving
        .counters()
        .models()
        .forEach((model, ran) ->
            action.accept(
                new VersionKey(model.model(), model.version()),
                new Totals(ran.succeeded(), ran.costNanos())));
  }

  @Override
  public void setFailover(Failover rules) {
    serving.view().setFailover(rules);
  }
}
