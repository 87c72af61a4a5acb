// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.entries;

import io.rhizome.node.policy.access.ApiKey;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import io.rhizome.v1.PairedComputer;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Remembers the names of the paired computers, and when they last probed this node. Policy cannot
 * have the names, because an operator signs a computer's key before the computer is known.
 * Thread-safe; only the constructor blocks.
 */
public final class PairedComputers {
  /** More than a household has. It bounds the status, which crosses links. */
  private static final int MAX_COMPUTERS = 32;

  /** A probe within this time of the stored one is not worth a write. */
  private static final long SAVE_MILLIS = 3_600_000;

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,62}");
  private static final StateFormat<List<PairedComputer>> FORMAT =
      StateFormat.derived(
          StateFormat.Codec.TEXT.as(PairedComputers::format, PairedComputers::parse));

  private final StateFile<List<PairedComputer>> file;
  private final Supplier<List<ApiKey>> keys;
  private final Executor blocking;
  private final Map<String, PairedComputer> seen = new ConcurrentHashMap<>();
  private final Map<String, Long> savedMillis = new ConcurrentHashMap<>();

  /** Reads what the node knew. {@code keys} gives the paired keys that policy has now. */
  public PairedComputers(StateDirectory state, Supplier<List<ApiKey>> keys, Executor blocking) {
    this.file = state.file("paired-computers", FORMAT);
    this.keys = keys;
    this.blocking = blocking;
    file.read().orElse(List.of()).forEach(computer -> seen.put(computer.getKeyId(), computer));
  }

  private static String format(List<PairedComputer> computers) {
    return computers.stream()
        .map(each -> each.getKeyId() + " " + each.getName() + " " + each.getLastSeenMillis() + "\n")
        .collect(Collectors.joining());
  }

  private static List<PairedComputer> parse(String text) {
    return text.lines()
        .map(line -> line.split(" ", -1))
        .map(words -> computer(words[0], words[1], Long.parseLong(words[2])))
        .toList();
  }

  private static PairedComputer computer(String keyId, String name, long lastSeenMillis) {
    return PairedComputer.newBuilder()
        .setKeyId(keyId)
        .setName(NAME.matcher(name).matches() ? name : ApiKey.pairedName(keyId))
        .setLastSeenMillis(lastSeenMillis)
        .build();
  }

  /** Records a probe by the computer with this key, which calls itself {@code name}. */
  void onProbe(long wallMillis, String keyId, String name) {
    PairedComputer now = computer(keyId, name, wallMillis);
    PairedComputer before = seen.put(keyId, now);
    boolean renamed = before != null && !before.getName().equals(now.getName());
    Long saved = savedMillis.get(keyId);
    if (saved == null
        || Math.abs(wallMillis - saved) >= (renamed ? SAVE_MILLIS / 60 : SAVE_MILLIS)) {
      savedMillis.put(keyId, wallMillis);
      blocking.execute(this::save);
    }
  }

  private synchronized void save() {
    Set<String> current = keys.get().stream().map(ApiKey::id).collect(Collectors.toSet());
    seen.keySet().retainAll(current);
    savedMillis.keySet().retainAll(current);
    file.writeEventually(list());
  }

  /** Returns the computers whose keys policy still has, the last seen first. */
  public List<PairedComputer> list() {
    return keys.get().stream()
        .map(key -> seen.getOrDefault(key.id(), computer(key.id(), key.name(), 0)))
        .sorted(Comparator.comparingLong(PairedComputer::getLastSeenMillis).reversed())
        .limit(MAX_COMPUTERS)
        .toList();
  }
}
