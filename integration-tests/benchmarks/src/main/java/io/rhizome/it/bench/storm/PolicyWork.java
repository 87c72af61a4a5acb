// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.it.Command;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ThreadLocalRandom;

/** Writes and reads policy, and creates and revokes API keys, at any node. Thread-safe. */
final class PolicyWork {
  static final int WRITERS = 2;

  /** Each writer goes round this many documents, so that policy does not grow in a soak. */
  private static final int DOCUMENTS = 16;

  private static final String PREFIX = "counter-";

  /** A node answers only 20 invalid keys of one address at once, and then one a second. */
  private static final int KEYS_TRIED = 2;

  private static final String REVOKED_KEYS = "a revoked key is refused";

  private final StormMesh mesh;
  private final History history;
  private final Map<String, Long> lastVersions = new ConcurrentHashMap<>();

  /** The revoked keys, by the version of policy that revoked them. */
  private final NavigableMap<Long, String> revoked = new ConcurrentSkipListMap<>();

  PolicyWork(StormMesh mesh, History history) {
    this.mesh = mesh;
    this.history = history;
  }

  private static String anyHost() {
    return Layout.pick(Layout.HOSTS, ThreadLocalRandom.current());
  }

  /** Raises a counter, which is the job limit of a tenant without keys, and reads it back. */
  void write(int writer, int number) throws IOException, InterruptedException {
    String host = anyHost();
    String document = PREFIX + writer + "-" + number % DOCUMENTS;
    int value = number + 1;
    String yaml = "{kind: Tenant, name: %s, spec: {jobs: %d}}".formatted(document, value);
    long beginMillis = history.nowMillis();
    Command done = mesh.at(host).apply(yaml);
    if (succeeded(host, beginMillis, done)) {
      long version = done.json().required("version").asLong();
      history.add(new Event.Write(host, document, value, version, history.nowMillis()));
      var _ = read(host);
    }
  }

  private boolean succeeded(String host, long beginMillis, Command done) {
    if (done.exit() != 0) {
      history.add(
          new Event.FailedWrite(host, beginMillis, history.nowMillis(), done.err().strip()));
    }
    return done.exit() == 0;
  }

  /** Records a node's policy. Returns its version, or 0 if the node did not answer. */
  long read(String host) throws IOException, InterruptedException {
    long beginMillis = history.nowMillis();
    JsonNode policy = mesh.at(host).admin("policy");
    long endMillis = history.nowMillis();
    if (policy.isMissingNode()) {
      return 0;
    }
    Map<String, Integer> values = new TreeMap<>();
    for (JsonNode resource : policy.required("resources")) {
      String name = resource.required("name").asText();
      if (name.startsWith(PREFIX)) {
        values.put(name, NodeCalls.parse(resource.required("body").asText()).path("jobs").asInt());
      }
    }
    JsonNode status = mesh.at(host).admin("policy/status");
    String role = status.path("role").asText();
    String ledTerm =
        role.equals("LEADER") ? status.required("epoch") + "/" + status.required("term") : "";
    long version = policy.required("version").asLong();
    history.add(
        new Event.Read(
            host,
            beginMillis,
            endMillis,
            version,
            values,
            ledTerm,
            role.equals("LEADER") || role.equals("VOTER")));
    return version;
  }

  /** Reads a node's policy, and tries the newest keys that it knew to be revoked a read ago. */
  void watch(String host) throws IOException, InterruptedException {
    long version = read(host);
    long known = Math.min(version, lastVersions.getOrDefault(host, 0L));
    lastVersions.put(host, version);
    for (String key :
        revoked.headMap(known, true).descendingMap().values().stream().limit(KEYS_TRIED).toList()) {
      if (statusWith(key, host) == 200) {
        history.violate(REVOKED_KEYS, host + " takes one at version " + version);
      }
    }
  }

  private int statusWith(String key, String host) throws InterruptedException {
    return mesh.at(host).get("/v2/models", key).status();
  }

  /** Creates a key, sees that it works, and revokes it. */
  void createAndRevokeKey(int number) throws IOException, InterruptedException {
    String host = anyHost();
    long beginMillis = history.nowMillis();
    Command created = mesh.at(host).operate("key", "create", "key-" + number, "--json");
    if (!succeeded(host, beginMillis, created)) {
      return;
    }
    String key = created.json().required("key").asText();
    if (statusWith(key, host) == 401) {
      history.violate("a node shows its own writes", host + " refuses the key that it created");
    }
    Command removed =
        mesh.at(host).operate("key", "rm", created.json().required("id").asText(), "--json");
    if (succeeded(host, beginMillis, removed)) {
      long version = removed.json().required("version").asLong();
      revoked.put(version, key);
      history.note(host + " revoked a key with version " + version);
      if (statusWith(key, host) == 200) {
        history.violate(REVOKED_KEYS, host + " takes the key that it revoked");
      }
    }
  }

  int revokedKeys() {
    return revoked.size();
  }

  /** Returns the nodes that fail to commit a write. */
  List<String> findRefusals() throws IOException, InterruptedException {
    List<String> refusals = new ArrayList<>();
    for (String host : Layout.HOSTS) {
      // Applying an unchanged document writes nothing, so a node that has passed once passes again.
      Command done =
          mesh.at(host).apply("{kind: Tenant, name: last-at-%s, spec: {}}".formatted(host));
      if (done.exit() != 0) {
        refusals.add(host + ": " + done.err().strip());
      }
    }
    return refusals;
  }

  /** Returns the nodes that lack an acknowledged write, or take a revoked key. */
  List<String> findNodesBehind() throws IOException, InterruptedException {
    long newest =
        History.select(history.events(), Event.Write.class).stream()
            .mapToLong(Event.Write::version)
            .max()
            .orElse(0);
    List<String> behind = new ArrayList<>();
    for (String host : Layout.HOSTS) {
      long version = read(host);
      if (version < newest) {
        behind.add("%s has version %d of %d".formatted(host, version, newest));
      }
      for (Map.Entry<Long, String> key : revoked.entrySet()) {
        if (statusWith(key.getValue(), host) == 200) {
          behind.add(host + " takes the key that version " + key.getKey() + " revoked");
        }
      }
    }
    return behind;
  }
}
