// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.node.base.config.EngineEntry;
import io.rhizome.node.base.outbound.Authorization;
import io.rhizome.node.base.text.ModelNaming;
import io.rhizome.node.engines.http.EngineAddress;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * An engine as its operator attached it.
 *
 * @param names the engine's names of models by the names that they are to have in the mesh; others
 *     get theirs from {@link ModelNaming}
 * @param site the place of the engine; empty if its operator named none
 * @param key its API key, or {@code Basic USER:PASSWORD}; empty for none
 * @param scope the models and paths that the mesh may use
 */
record EngineSettings(
    EngineAddress address,
    SortedMap<String, String> names,
    String site,
    String key,
    EngineScope scope) {
  EngineSettings {
    names = Collections.unmodifiableSortedMap(new TreeMap<>(names));
  }

  static EngineSettings of(EngineEntry entry) {
    return new EngineSettings(
        EngineAddress.parse(entry.url()),
        Collections.emptySortedMap(),
        entry.site(),
        keyIn(entry.url()),
        new EngineScope(entry.only(), entry.paths()));
  }

  /** Returns the key for the user and password in a valid URL; empty if it has none. */
  static String keyIn(String url) {
    String login = EngineAddress.loginIn(url);
    return login.isEmpty() ? "" : Authorization.BASIC + login;
  }

  /** Returns whether the operator lets the engine answer for this name of the mesh. */
  boolean offers(String meshName) {
    return scope.only().isEmpty()
        || scope.only().stream().map(this::meshName).anyMatch(meshName::equals);
  }

  /**
   * Returns these settings with another name for the model that the engine calls {@code ownName}.
   */
  EngineSettings withName(String name, String ownName) {
    String before = meshName(ownName);
    SortedMap<String, String> renamed = new TreeMap<>(names);
    renamed.values().removeIf(ownName::equals);
    renamed.put(name, ownName);
    List<String> only =
        scope.only().stream().map(each -> meshName(each).equals(before) ? ownName : each).toList();
    return new EngineSettings(address, renamed, site, key, new EngineScope(only, scope.paths()));
  }

  /** The name in the mesh of a model that the engine calls {@code ownName}. */
  String meshName(String ownName) {
    return names.entrySet().stream()
        .filter(name -> name.getValue().equals(ownName))
        .map(Map.Entry::getKey)
        .findFirst()
        .orElseGet(() -> ModelNaming.meshName(ownName));
  }
}
