// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.decisions;

import io.rhizome.gossip.swim.records.RecordKey;
import io.rhizome.mesh.v1.DecisionEntry;
import io.rhizome.store.Digest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An entry of a {@link DecisionRegister}. Of two with one key, the one with the greater era holds,
 * then the one with the greater step, and then the one with the longer or else the greater value.
 *
 * @param era a number that grows even if the decider has missed earlier decisions, such as the
 *     highest version that was pushed; 0 if there is none
 * @param step counts the decisions that the decider knew of; 0 for a value that it only found
 * @param value has a meaning for the kind's owner, who must survive any text
 */
public record Decision(Key key, long era, long step, String value) {
  public static final int MAX_VALUE_LENGTH = 256;
  private static final int MAX_NAME_LENGTH = RecordKey.MAX_MODEL_BYTES + 32;

  private static final Comparator<Decision> ORDER =
      Comparator.comparingLong(Decision::era)
          .thenComparingLong(Decision::step)
          .thenComparingInt(each -> each.value().length())
          .thenComparing(Decision::value);

  /** The subjects of decisions. Files and messages spell them by their names. */
  public enum Kind {
    /** The latest verdict of a rollout that the name has followed. It is sent before its effect. */
    VERDICT,
    /** The version that the mesh has switched a name to. */
    VERSION,
    /** The latest push, which may wait for copies. */
    PUSH,
    /** The version that this site has switched a name to. */
    SITE_VERSION,
    /** The version that a rollout has switched this site to. */
    SITE_ROLLOUT,
    /** The mark of a version that an operator has taken out of service. */
    SERVICE,
    /** The weights of an engine's model. */
    WEIGHTS,
    /** The fingerprint of the vectors of a stored embedder. */
    VECTORS;

    /** True if each site has its own value, which never leaves it. */
    boolean isOfSite() {
      return this == SITE_VERSION || this == SITE_ROLLOUT;
    }

    /** True if the value is a version. Only such entries have eras, and only others aspects. */
    boolean isOfVersion() {
      return this == VERSION || this == PUSH || isOfSite();
    }
  }

  /**
   * The subject of a decision.
   *
   * @param name the mesh's name of a model, and after a slash any aspect of it, as in {@code
   *     minilm/vectors}
   */
  public record Key(Kind kind, String name) implements Comparable<Key> {
    /** The model, by which rights and the interest of leaves are judged. */
    public String model() {
      int slash = name.indexOf('/');
      return slash < 0 ? name : name.substring(0, slash);
    }

    @Override
    public int compareTo(Key other) {
      return kind != other.kind ? kind.compareTo(other.kind) : name.compareTo(other.name);
    }
  }

  /** True if this decision holds in place of the other. The keys do not count. */
  public boolean isAfter(@Nullable Decision other) {
    return other == null || ORDER.compare(this, other) > 0;
  }

  boolean isWellFormed() {
    return era >= 0
        && step >= 0
        && (key.kind().isOfVersion() ? key.name().equals(key.model()) : era == 0)
        && !key.name().isEmpty()
        && key.name().length() <= MAX_NAME_LENGTH
        && value.length() <= MAX_VALUE_LENGTH;
  }

  /** Returns a hash that is the same on all nodes. */
  long fingerprint() {
    return Long.parseUnsignedLong(Digest.sha256(toMessage().toByteArray()).toString(), 0, 16, 16);
  }

  DecisionEntry toMessage() {
    return DecisionEntry.newBuilder()
        .setKind(key.kind().name())
        .setName(key.name())
        .setEra(era)
        .setStep(step)
        .setValue(value)
        .build();
  }

  /** Reads entries. Leaves out those of kinds that a later release has added. */
  static List<Decision> fromMessages(List<DecisionEntry> entries) {
    List<Decision> decisions = new ArrayList<>();
    for (DecisionEntry entry : entries) {
      for (Kind kind : Kind.values()) {
        if (kind.name().equals(entry.getKind())) {
          decisions.add(
              new Decision(
                  new Key(kind, entry.getName()),
                  entry.getEra(),
                  entry.getStep(),
                  entry.getValue()));
        }
      }
    }
    return decisions;
  }
}
