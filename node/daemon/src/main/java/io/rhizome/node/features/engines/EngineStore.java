// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.engines;

import io.rhizome.node.base.config.EngineEntry;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/** The engines of this node: those of its settings, those that operators attached, and those that it found. Thread-safe. Changes block; reads take no lock. */
final class EngineStore {
private final EngineFile file;
private final EngineHosts hosts;
private final List<EngineSettings> configured;
  private volatile List<AttachedEngine> engines = List.of();

  /** The engines that the search found. They are not stored, because each start searches again. */
  private final Set<AttachedEngine> found = new HashSet<>();


EngineStore(List<EngineEntry> entries, EngineFile file, EngineHosts hosts, Function<EngineSettings, AttachedEngine> newEngine) {
this.file = file; this.hosts = hosts;
    this.configured = entries.stream().map(EngineSettings::of).toList();
    configured.forEach(settings -> engines = with(newEngine.apply(settings)));
    file.read().forEach(settings -> engines = with(newEngine.apply(settings)));
  }


List<AttachedEngine> engines() { return engines; }

boolean isConfigured(AttachedEngine engine) { return configured.contains(engine.settings); }

/** Stores an operator's engine. */
synchronized void add(AttachedEngine engine) throws IOException {
      // The operator may have called a found engine by another name, such as localhost.
      replaceEngines(
          with(engine).stream()
              .filter(
                  other -> !found.contains(other) || !isAt(engine, other.settings.address().port()))
              .toList());
    }


/** Adds an engine that the search found, unless its port has got another meanwhile. */
synchronized boolean addFound(AttachedEngine engine) {
if (!hasNoEngineAt(engine.settings.address().port())) { return false; }
found.add(engine); engines = with(engine); return true;
}

synchronized void remove(EngineAddress address) throws EngineException, IOException {
      if (configured.stream().anyMatch(settings -> settings.address().equals(address))) {
        throw new EngineException(
            address + " is in the setting 'engines': remove it there and restart the node");
      }
      if (found.stream()
          .anyMatch(
              engine ->
                  engine.settings.address().equals(address) && engine.known().fault().isEmpty())) {
        throw new EngineException(
            address
                + " would be found again: remove its port from the setting 'engineSearch.ports' and restart the node, or attach it with --only to offer fewer models");
      }
      List<AttachedEngine> others = without(address);
      if (others.size() == engines.size()) {
        throw new EngineException(
            "no engine is attached here as %s; `rhizome engine ls` lists them".formatted(address));
      }
      replaceEngines(others);
    }

  boolean hasNoEngineAt(int port) {
    return engines.stream().noneMatch(engine -> isAt(engine, port));
  }

  private boolean isAt(AttachedEngine engine, int port) {
    return hosts.isOnThisMachine(engine.settings.address()) && engine.settings.address().port() == port;
  }

  /** Returns the engines with this one, in place of one with the same address. */
  private List<AttachedEngine> with(AttachedEngine engine) {
    return Stream.concat(without(engine.settings.address()).stream(), Stream.of(engine)).toList();
  }

  private List<AttachedEngine> without(EngineAddress address) {
    return engines.stream().filter(engine -> !engine.settings.address().equals(address)).toList();
  }

  /** Writes the list first, so that a change that cannot be stored has no effect. */
  private void replaceEngines(List<AttachedEngine> next) throws IOException {
    file.write(
        next.stream()
            .filter(engine -> !found.contains(engine))
            .map(engine -> engine.settings)
            .filter(settings -> !configured.contains(settings))
            .toList());
    found.retainAll(next);
    engines = next;
  }

}
