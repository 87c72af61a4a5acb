// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the newest known {@link EpochStatement}, and saves it before announcing it. A node learns
 * it from any peer and then rejects policy from voters of older epochs. Thread-safe; learning a
 * newer epoch blocks on disk.
 */
public final class Epochs {
  private static final Logger log = LoggerFactory.getLogger(Epochs.class);

  private final String mesh;
  private final Predicate<EpochStatement> signed;
  private final ImageFile file;
  private final List<Consumer<EpochStatement>> listeners = new CopyOnWriteArrayList<>();
  private volatile @Nullable EpochStatement current;
  private volatile String unproven = "";

  /** The relation of a peer's epoch to this node's, after this node has processed it. */
  public enum Standing {
    /** The epochs are equal, possibly because this node just adopted the peer's. */
    SAME,
    /** The peer's epoch is older, so its decisions are void. */
    OLDER,
    /** The peer's epoch is newer, but lacks a valid operator signature or cannot be saved. */
    UNPROVEN
  }

  /**
   * Loads the stored epoch.
   *
   * @param signed verifies that an operator of this mesh signed a statement
   */
  public Epochs(String mesh, Predicate<EpochStatement> signed, ImageFile file) throws IOException {
    this.mesh = mesh;
    this.signed = signed;
    this.file = file;
    Optional<byte[]> saved = file.load();
    if (saved.isPresent()) {
      try {
        this.current = PolicyCodec.storedEpoch(saved.get());
      } catch (IllegalArgumentException e) {
        throw new IOException(file + " is damaged, or of a later release: " + e.getMessage(), e);
      }
    }
  }

  /** Returns the newest statement; empty before the first recovery. */
  public Optional<EpochStatement> current() {
    return Optional.ofNullable(current);
  }

  /** Returns {@link EpochStatement#label}; empty before the first recovery. */
  public String label() {
    return current().map(EpochStatement::label).orElse("");
  }

  /** Encodes the statement for peers; empty before the first recovery. */
  public byte[] encoded() {
    return current().map(PolicyCodec::encode).orElse(new byte[0]);
  }

  /** Returns the label of the last newer epoch whose signer was not trusted; empty if none. */
  public String unproven() {
    return unproven;
  }

  /** Adds a listener for newer statements. It runs on the thread that learned the statement. */
  public void onNewer(Consumer<EpochStatement> listener) {
    listeners.add(listener);
  }

  /** Returns whether an operator of this mesh signed the statement. */
  public boolean isAuthentic(EpochStatement statement) {
    return statement.mesh().equals(mesh) && signed.test(statement);
  }

  /** Processes a peer's {@link #encoded} statement. */
  public Standing learnEpoch(byte[] encoded) {
    return learnEpoch(encoded, any -> false);
  }

  /** Processes a peer's statement that came with a proof of its signer. */
  public Standing learnEpoch(byte[] encoded, Predicate<EpochStatement> proven) {
    if (Arrays.equals(encoded, encoded())) {
      return Standing.SAME;
    }
    if (encoded.length == 0) {
      return Standing.OLDER;
    }
    try {
      return learnEpoch(PolicyCodec.epoch(encoded), proven);
    } catch (IllegalArgumentException e) {
      return Standing.UNPROVEN;
    }
  }

  /** Adopts a statement if it is newer and valid. */
  public Standing learnEpoch(EpochStatement received) {
    return learnEpoch(received, any -> false);
  }

  /** Adopts a statement if it is newer, and valid or proven by what came with it. */
  public Standing learnEpoch(EpochStatement received, Predicate<EpochStatement> proven) {
    EpochStatement before = current;
    if ((before == null || received.supersedes(before))
        && !isAuthentic(received)
        && !(received.mesh().equals(mesh) && proven.test(received))) {
      if (!unproven.equals(received.label())) {
        unproven = received.label();
        log.info(
            "no operator that this node knows signed epoch {}: ignoring it until a peer proves its signer",
            received.label());
      }
      return Standing.UNPROVEN;
    }
    synchronized (this) {
      EpochStatement known = current;
      if (known != null && !received.supersedes(known)) {
        return known.supersedes(received) ? Standing.OLDER : Standing.SAME;
      }
      try {
        file.save(PolicyCodec.encodeStored(received));
      } catch (IOException e) {
        log.error("cannot keep policy's epoch {}: {}", received.number(), e.getMessage());
        return Standing.UNPROVEN;
      }
      current = received;
      unproven = "";
    }
    log.warn(
        "policy begins epoch {}: operator {} declared its voters lost; node {} is the only voter",
        received.number(),
        received.operator().shortName(),
        received.node().shortName());
    listeners.forEach(listener -> listener.accept(received));
    return Standing.SAME;
  }
}
