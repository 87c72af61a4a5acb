// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.gossip.NodeId;
import io.rhizome.store.DurableFiles;
import io.rhizome.text.InputException;
import io.rhizome.text.Suggestions;
import io.rhizome.text.TextFiles;
import io.rhizome.text.YamlDocument;
import io.rhizome.text.YamlRecords;
import java.io.IOException;
import java.nio.file.Path;
import java.security.PublicKey;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A mesh's initial members, from a YAML file that every initial node has. After bootstrap, policy
 * holds the membership. Immutable.
 */
public final class Roster {
  /** The default file name. */
  public static final String FILE = "roster.yaml";

  /** A comment that releases 0.5 and 0.6 wrote. This release must not write it. */
  private static final String EARLIER_COMMENT = "# protect: true";

  private static final List<String> LABELS = List.of("region", "site", "tier");

  private final SortedMap<NodeId, Entry> nodes = new TreeMap<>();
  private final SortedMap<NodeId, Entry> operators = new TreeMap<>();
  private final boolean isOfEarlierRelease;

  /**
   * An enrolled key.
   *
   * @param name the display name, unique in the roster
   * @param id SHA-256 of the key
   * @param key the public key
   * @param labels region, site and tier; empty for operators
   * @param rights the rights of a node; a roster file limits none
   */
  public record Entry(
      String name, NodeId id, PublicKey key, SortedMap<String, String> labels, NodeRights rights) {
    public Entry {
      labels = Collections.unmodifiableSortedMap(new TreeMap<>(labels));
    }

    /** Creates an entry with all rights. */
    public Entry(String name, NodeId id, PublicKey key, SortedMap<String, String> labels) {
      this(name, id, key, labels, NodeRights.ALL);
    }

    public Entry withRights(NodeRights other) {
      return new Entry(name, id, key, labels, other);
    }

    /** The entry of this key pair. */
    public static Entry of(String name, Identity identity, SortedMap<String, String> labels) {
      return new Entry(name, identity.nodeId(), identity.publicKey(), labels);
    }
  }

  public Roster(Collection<Entry> nodes, Collection<Entry> operators) {
    this(nodes, operators, false);
  }

  private Roster(Collection<Entry> nodes, Collection<Entry> operators, boolean isOfEarlierRelease) {
    this.isOfEarlierRelease = isOfEarlierRelease;
    nodes.forEach(entry -> this.nodes.put(entry.id(), entry));
    operators.forEach(entry -> this.operators.put(entry.id(), entry));
  }

  /** The form of the file. */
  record Lists(List<Item> nodes, List<Item> operators) {
    Lists(@Nullable List<Item> nodes, @Nullable List<Item> operators) {
      this.nodes = entries("nodes", nodes);
      this.operators = entries("operators", operators);
      if (this.nodes.isEmpty()) {
        throw new IllegalArgumentException("nodes must list at least one node");
      }
      if (this.operators.stream().anyMatch(item -> !item.entry().labels().isEmpty())) {
        throw new IllegalArgumentException("operators have no labels; remove them");
      }
    }

    private static List<Item> entries(String list, @Nullable List<Item> items) {
      if (items == null) {
        return List.of();
      }
      if (items.stream().anyMatch(Objects::isNull)) {
        throw new IllegalArgumentException(list + " has an empty entry; remove it");
      }
      return items;
    }
  }

  /** An entry in the file. */
  record Item(String name, String id, String publicKey, SortedMap<String, String> labels) {
    Item {
      if (name == null || id == null || publicKey == null) {
        throw new IllegalArgumentException("an entry has name, id and publicKey");
      }
      NodeId expected = NodeId.ofPublicKey(publicKey(publicKey).getEncoded());
      if (!expected.toString().equals(id)) {
        throw new IllegalArgumentException(
            "id is not that of the public key; it should be " + expected);
      }
      labels = labels == null ? new TreeMap<>() : labels;
      labels.replaceAll((label, value) -> value == null ? "" : value);
      for (String label : labels.keySet()) {
        if (!LABELS.contains(label)) {
          throw new IllegalArgumentException(
              "labels has an unknown key '"
                  + label
                  + "'"
                  + Suggestions.suggestion("", label, LABELS));
        }
      }
    }

    Entry entry() {
      PublicKey key = publicKey(publicKey);
      return new Entry(name, NodeId.ofPublicKey(key.getEncoded()), key, labels);
    }

    private static PublicKey publicKey(String text) {
      try {
        return PublicKeys.parse(text);
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException(
            "publicKey must be the base64 of an EC P-256 key (SubjectPublicKeyInfo, DER)", e);
      }
    }
  }

  /** Reads a roster file; {@link InputException} names the line of what is wrong. */
  public static Roster load(Path file) throws IOException {
    String text = TextFiles.read(file);
    YamlDocument yaml = YamlDocument.parse(file.toString(), text);
    Lists lists = YamlRecords.bind(yaml, new ObjectMapper(), Lists.class);
    SortedSet<String> seen = new TreeSet<>();
    return new Roster(
        unique(yaml, "/nodes", lists.nodes(), seen),
        unique(yaml, "/operators", lists.operators(), seen),
        text.lines().map(String::strip).anyMatch(EARLIER_COMMENT::equals));
  }

  private static List<Entry> unique(
      YamlDocument yaml, String list, List<Item> items, SortedSet<String> seen) {
    List<Entry> entries = new ArrayList<>();
    for (Item item : items) {
      for (String part : List.of("name " + item.name(), "key " + item.id())) {
        if (!seen.add(part)) {
          throw yaml.refuse(list + "/" + entries.size(), "the " + part + " is in the roster twice");
        }
      }
      entries.add(item.entry());
    }
    return entries;
  }

  /** Writes what {@link #load} reads, forced to disk. */
  public void write(Path file) throws IOException {
    StringBuilder text = new StringBuilder(1024);
    text.append(
        "# The mesh's initial members. All initial nodes need the same file. After their\n");
    text.append(
        "# first start, policy holds the list. Each id is the SHA-256 of its public key.\n");
    text.append("nodes:\n");
    nodes.values().stream().sorted(Roster::byName).forEach(entry -> append(text, entry));
    text.append("# Keys that may push, load and unload models.\n");
    text.append("operators:\n");
    operators.values().stream().sorted(Roster::byName).forEach(entry -> append(text, entry));
    DurableFiles.replacePrivate(file, text.toString());
  }

  private static int byName(Entry a, Entry b) {
    int byLength = Integer.compare(a.name().length(), b.name().length());
    return byLength != 0 ? byLength : a.name().compareTo(b.name());
  }

  private static void append(StringBuilder text, Entry entry) {
    String key = PublicKeys.text(entry.key());
    text.append("  - name: ").append(entry.name()).append('\n');
    text.append("    id: ").append(entry.id()).append('\n');
    text.append("    publicKey: ").append(key).append('\n');
    if (!entry.labels().isEmpty()) {
      text.append("    labels:\n");
      entry.labels().forEach((name, value) -> text.append("      " + name + ": " + value + "\n"));
    }
  }

  /**
   * Returns whether release 0.5 or 0.6 wrote the file. A founding node may start from it long after
   * the others, and must then derive the same first policy as they did.
   */
  public boolean isOfEarlierRelease() {
    return isOfEarlierRelease;
  }

  /** The enrolled nodes, ordered by id. */
  public Collection<Entry> nodes() {
    return Collections.unmodifiableCollection(nodes.values());
  }

  /** The node that founds the mesh's policy: the first by name, in every copy of the roster. */
  public NodeId founder() {
    return nodes.values().stream().min(Roster::byName).orElseThrow().id();
  }

  /** The operators, ordered by id. */
  public Collection<Entry> operators() {
    return Collections.unmodifiableCollection(operators.values());
  }
}
