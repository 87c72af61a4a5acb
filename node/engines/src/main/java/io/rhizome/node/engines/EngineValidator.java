// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.node.base.config.EngineEntry;
import io.rhizome.node.base.text.ModelNaming;
import io.rhizome.node.engines.http.EngineAddress;
import io.rhizome.node.engines.http.EngineHosts;
import io.rhizome.node.engines.probe.EngineReport;
import io.rhizome.node.engines.probe.EngineState;
import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.text.Excerpt;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** Checks an operator's settings for an engine against that engine and the policy. Thread-safe. */
final class EngineValidator {
  static final String SITE_UNKNOWN =
      "the engine is not on the node's machine and has no site; name it with `engine add --site`, or with site= in the setting 'engines'";

  private final EngineHosts hosts;
  private final Predicate<String> hasLocationRules;

  EngineValidator(EngineHosts hosts, Predicate<String> hasLocationRules) {
    this.hosts = hosts;
    this.hasLocationRules = hasLocationRules;
  }

  /** Probes a new engine, and throws if it cannot be attached. Blocks. */
  void validate(AttachedEngine engine) throws EngineException {
    requirePaths(engine.settings.scope().paths());
    engine.probe();
    EngineReport report = engine.known().report();
    if (report.state() != EngineState.READY && report.state() != EngineState.LOADING) {
      String remedy =
          report.state() == EngineState.UNREACHABLE
              ? "; start the engine, or give the address by which this node reaches it"
              : "";
      throw new EngineException(
          "cannot attach " + engine.settings.address() + ": " + report.problem() + remedy);
    }
    requireNames(engine.settings.names(), report);
    requireListedModels(engine);
    requireSite(engine);
  }

  static EngineAddress parse(String url) throws EngineException {
    try {
      return EngineAddress.parse(url);
    } catch (IllegalArgumentException e) {
      throw new EngineException(String.valueOf(e.getMessage()));
    }
  }

  private static void requireNames(Map<String, String> names, EngineReport report)
      throws EngineException {
    List<String> own = report.models().stream().map(EngineModel::ownName).toList();
    for (Map.Entry<String, String> name : names.entrySet()) {
      if (!ModelNaming.meshName(name.getKey()).equals(name.getKey())) {
        throw new EngineException(
            "%s cannot be the name of a model in the mesh: use at most 64 letters, digits, dots, dashes and underscores"
                .formatted(Excerpt.of(name.getKey())));
      }
      if (report.state() == EngineState.READY && !own.contains(name.getValue())) {
        throw new EngineException(
            "the engine has no model %s; it has: %s"
                .formatted(Excerpt.of(name.getValue()), String.join(", ", own)));
      }
    }
  }

  private static void requirePaths(List<String> paths) throws EngineException {
    try {
      paths.forEach(EngineEntry::requirePath);
    } catch (IllegalArgumentException e) {
      throw new EngineException(String.valueOf(e.getMessage()));
    }
  }

  private static void requireListedModels(AttachedEngine engine) throws EngineException {
    AttachedEngine.Known known = engine.known();
    for (String name : engine.settings.scope().only()) {
      if (known.report().state() == EngineState.READY
          && !known.models().containsKey(engine.settings.meshName(name))) {
        throw new EngineException(
            "--only: the engine has no model %s; it has: %s"
                .formatted(Excerpt.of(name), String.join(", ", known.models().keySet())));
      }
    }
  }

  private void requireSite(AttachedEngine engine) throws EngineException {
    for (String model : engine.known().models().keySet()) {
      if (engine.settings.offers(model) && lacksSite(engine, model)) {
        throw new EngineException(
            "cannot attach %s: a Route restricts where '%s' may run, and %s"
                .formatted(engine.settings.address(), model, SITE_UNKNOWN));
      }
    }
  }

  boolean lacksSite(AttachedEngine engine, String model) {
    return engine.settings.site().isEmpty()
        && !hosts.isOnThisMachine(engine.settings.address())
        && hasLocationRules.test(model);
  }
}
