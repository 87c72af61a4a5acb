// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import io.rhizome.node.base.text.MessageJson;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.v1.UpgradeStatus;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** The route {@code /admin/v1/upgrade}, for the console and scripts. */
public final class UpgradeEndpoint {
  private UpgradeEndpoint() {}

  public static void add(AdminRoutes routes, Supplier<CompletableFuture<UpgradeStatus>> status) {
    routes.adminGet(
        "upgrade",
        routes.observe(query -> status.get().thenApplyAsync(MessageJson::of, routes.blocking())));
  }
}
