// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import io.rhizome.plugin.Plugins;
import io.rhizome.scheduler.Router;
import io.rhizome.scheduler.placers.Placer;
import io.rhizome.scheduler.placers.Placers;
import io.rhizome.scheduler.routers.Routers;
import org.jspecify.annotations.Nullable;

/** The routers and placement rules that documents may name: built in, or from a plug-in. */
public record KnownRules(ClassLoader loader, Routers routers, Placers placers) {
  private static @Nullable KnownRules latest;

  /**
   * Returns those of this process. The jars are searched once.
   *
   * @throws io.rhizome.text.ConfigException if a plug-in cannot be used
   */
  public static synchronized KnownRules get() {
    if (latest == null || !latest.loader().equals(Plugins.loader())) {
      latest =
          new KnownRules(
              Plugins.loader(),
              Plugins.discover(Router.class, Routers::new),
              Plugins.discover(Placer.class, Placers::new));
    }
    return latest;
  }
}
