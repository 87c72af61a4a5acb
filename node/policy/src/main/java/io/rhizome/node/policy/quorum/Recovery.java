// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.Epochs;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyException.Code;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyStatus;
import io.rhizome.node.policy.quorum.QuorumState.StoredVote;
import io.rhizome.node.policy.raft.LogCheck;
import io.rhizome.node.policy.sealing.NodeSealing;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the files that make a recovery crash-safe. An epoch's initial image is saved before the
 * epoch is declared, and stays until this node's voter has committed it. The file name contains the
 * epoch number, so the image of an undeclared epoch cannot start another one.
 *
 * @param policy the policy directory
 * @param directory the voter's directory
 */
record Recovery(
    NodeId self, StateDirectory policy, VoterDirectory directory, Epochs epochs, DiskSeal seal) {

  private static final Logger log = LoggerFactory.getLogger(Recovery.class);
  private static final long CURRENT_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** Throws unless the order is valid and a recovery is needed or forced. */
  void check(EpochStatement order, PolicyStatus status, boolean force) throws PolicyException {
    if (!order.node().equals(self)) {
      throw new PolicyException(
          Code.INVALID, "the order is for node " + order.node() + "; this is node " + self);
    }
    if (!epochs.isAuthentic(order)) {
      throw new PolicyException(Code.DENIED, "no operator of this mesh signed the order");
    }
    long known = epochs.current().map(EpochStatement::number).orElse(0L);
    if (order.number() <= known) {
      throw new PolicyException(
          Code.CONFLICT,
          "the order is for epoch %d, and epoch %d is known here already: sign a higher one"
              .formatted(order.number(), known));
    }
    if (!force && status.overdueNanos() < CURRENT_NANOS) {
      throw new PolicyException(
          Code.CONFLICT,
          "a majority of the voters is reachable, so no recovery is needed; a lost voter is"
              + " replaced automatically");
    }
  }

  private PolicyCopyFile image(EpochStatement epoch) {
    return PolicyCopyFile.imageIn(policy, "recovering-" + epoch.number());
  }

  /** Saves an epoch's initial image. */
  void prepare(EpochStatement order, PolicyImage begun) throws IOException {
    image(order).save(PolicyCodec.encode(begun));
  }

  /** Declares the epoch, which permanently fences the previous voters. */
  void declare(EpochStatement order) throws IOException {
    if (epochs.learnEpoch(order) != Epochs.Standing.SAME) {
      throw new IOException("the order cannot be kept on disk, or a newer one is known");
    }
  }

  /** The vote on disk, and whether a recovery has to be finished first. */
  StoredVote load(boolean hadPolicy) throws IOException {
    setAsideIfDamaged(hadPolicy);
    String label = directory.exists() ? directory.label() : "";
    Optional<EpochStatement> mine = epochs.current().filter(epoch -> epoch.node().equals(self));
    if (directory.exists() && !directory.hasLog()) {
      directory.delete(); // No voter was ever opened in it.
    }
    boolean finished = directory.exists() && label.equals(epochs.label());
    if (finished) {
      deleteImage();
    }
    boolean recovering = !finished && mine.isPresent() && unfinished(mine.get()).isPresent();
    if (!recovering
        && directory.isUnfinished()
        && (mine.isPresent() || epochs.current().isEmpty())) {
      directory.delete(); // The log is begun again from the copy.
    }
    return new StoredVote(directory.exists(), label, recovering);
  }

  /**
   * A damaged log may lack what it acknowledged, so the node goes on as one that has lost its disk.
   */
  private void setAsideIfDamaged(boolean hadPolicy) throws IOException {
    Optional<String> damage =
        directory.exists()
            ? LogCheck.repair(
                directory.path(), NodeSealing.cipherIfSealed(seal, directory.path()), hadPolicy)
            : Optional.empty();
    if (damage.isPresent()) {
      directory.setAside();
      log.warn(
          "the log of this node's policy is damaged: {}. It is kept in {}, and the node gets a new one",
          damage.get(),
          directory.aside());
    }
  }

  /** Returns the epoch's initial image if this node's recovery is unfinished. */
  Optional<PolicyImage> unfinished(EpochStatement epoch) {
    return image(epoch).load().map(PolicyCodec::image);
  }

  /** Builds the error for a failed order. */
  static PolicyException failed(String reason, Throwable cause) {
    return new PolicyException(
        Code.FAILED,
        "policy is not recovered: %s; remove the cause, and repeat the command unless `rhizome policy status` shows the new epoch by then"
            .formatted(reason),
        cause);
  }

  /** Completes the recovery after the voter has committed the image. */
  void finish(String label) throws IOException {
    directory.label(label);
    deleteImage();
  }

  private void deleteImage() throws IOException {
    if (epochs.current().isPresent()) {
      image(epochs.current().get()).file().delete();
    }
  }
}
