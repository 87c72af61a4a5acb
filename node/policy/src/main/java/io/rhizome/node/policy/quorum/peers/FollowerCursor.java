// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum.peers;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.FollowPolicyRequest;
import io.rhizome.mesh.v1.FollowPolicyResponse;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.ExcerptIndex;
import io.rhizome.node.policy.enrollment.PolicyExcerpt;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Tracks what one follower has of policy, and chooses its next message. Not thread-safe.
 *
 * <p>A leaf that lacks far nodes is not sent {@linkplain PolicyRecord#blank blank} versions. It
 * gets the last of them only after a heartbeat has announced it, or if it waits for it. New marks
 * come with the next record that is sent, so a long series of changes to far nodes costs one record
 * for each heartbeat.
 */
final class FollowerCursor {
  private enum Form {
    WHOLE,
    EXCERPT,
    WITHOUT_FAR_NODES
  }

  private final NodeId node;
  private final FollowPolicyRequest request;
  private final BooleanSupplier atLeaf;
  private final Function<PolicyImage, Optional<ExcerptIndex>> indexes;
  private Form form;

  /** The follower's version. */
  private long sent;

  /** The version up to which all records were sent, or are blank. */
  private long passed;

  private int marksHash;
  private boolean sentDigest;

  /** The shared enrollments at the last digest or image; null before the first. */
  private @Nullable Set<ResourceKey> comparedShared;

  FollowerCursor(
      NodeId node,
      FollowPolicyRequest request,
      BooleanSupplier atLeaf,
      Function<PolicyImage, Optional<ExcerptIndex>> indexes) {
    this.node = node;
    this.request = request;
    this.atLeaf = atLeaf;
    this.indexes = indexes;
    sent = request.getAfter();
    passed = sent;
    marksHash = request.getMarksHash();
    Form excerpt = request.getLacksFarNodes() ? Form.WITHOUT_FAR_NODES : Form.EXCERPT;
    form = request.getHasExcerpt() ? excerpt : Form.WHOLE;
  }

  long sent() {
    return sent;
  }

  /** Returns whether all versions that the follower lacks are blank, and can wait. */
  boolean lacksOnlyBlanks(PolicyImage image) {
    Optional<ExcerptIndex> index =
        form == Form.WITHOUT_FAR_NODES ? indexes.apply(image) : Optional.empty();
    index.ifPresent(this::passBlanks);
    return index.isPresent()
        && passed >= image.snapshot().version()
        && sent >= request.getAwaited();
  }

  private void passBlanks(ExcerptIndex index) {
    while (index
        .whole()
        .recordAfter(passed)
        .filter(record -> index.recordFor(node, record).isBlank())
        .isPresent()) {
      passed++;
    }
  }

  /**
   * Returns the next message; empty if the follower is up to date.
   *
   * @param announced the newest version that the follower has been told of
   */
  Optional<FollowPolicyResponse> next(PolicyImage image, long announced) {
    long version = image.snapshot().version();
    if (passed > version) {
      return Optional.empty();
    }
    boolean wantsExcerpt = request.getTakesExcerpt() && atLeaf.getAsBoolean();
    boolean mayLackFarNodes = wantsExcerpt || form == Form.WITHOUT_FAR_NODES;
    ExcerptIndex index = mayLackFarNodes ? indexes.apply(image).orElse(null) : null;
    Form excerpt = index != null && index.serves(node) ? Form.WITHOUT_FAR_NODES : Form.EXCERPT;
    Form wanted = wantsExcerpt ? excerpt : Form.WHOLE;
    // Records go first, so that a revocation does not wait for a change of form.
    if ((wanted == form || sent > 0) && !missesProtection(image)) {
      if (form == Form.WITHOUT_FAR_NODES && index != null) {
        passBlanks(index);
        Optional<PolicyRecord> record = image.recordAfter(passed);
        if (record.isPresent()) {
          return Optional.of(recordWithMarks(index, index.recordFor(node, record.get())));
        }
      } else if (form != Form.WITHOUT_FAR_NODES && image.recordAfter(passed).isPresent()) {
        return Optional.of(nextRecord(image));
      }
    }
    if (passed < version || wanted != form) {
      return Optional.of(imageIn(wanted, image, index));
    }
    return form == Form.WITHOUT_FAR_NODES && index != null
        ? confirm(index, announced)
        : Optional.empty();
  }

  private FollowPolicyResponse nextRecord(PolicyImage image) {
    PolicyRecord record = image.recordAfter(passed).orElseThrow();
    FollowPolicyResponse.Builder next =
        encode(form == Form.EXCERPT ? new PolicyExcerpt(node).of(record) : record);
    if (sent == image.snapshot().version() && !sentDigest && image.snapshot().isProtected()) {
      sentDigest = true;
      next.setDigest(digestOf(cut(image)));
    }
    return next.build();
  }

  private FollowPolicyResponse recordWithMarks(ExcerptIndex index, PolicyRecord record) {
    boolean outdated = marksHash != index.hashMarks();
    marksHash = index.hashMarks();
    return encode(outdated ? index.withMarks(record) : record).build();
  }

  private FollowPolicyResponse.Builder encode(PolicyRecord record) {
    sent = record.version();
    passed = sent;
    return FollowPolicyResponse.newBuilder().setRecord(bytes(PolicyCodec.encode(record)));
  }

  /**
   * Ends a run of blank versions if that is due. A digest follows if other enrollments are shared.
   */
  private Optional<FollowPolicyResponse> confirm(ExcerptIndex index, long announced) {
    boolean compares = !index.shared().equals(comparedShared);
    if (sent < passed && (compares || sent < Math.max(announced, request.getAwaited()))) {
      return Optional.of(recordWithMarks(index, PolicyRecord.blank(passed)));
    }

    comparedShared = index.shared();
    return compares
        ? Optional.of(
            FollowPolicyResponse.newBuilder().setDigest(digestOf(index.stateFor(node))).build())
        : Optional.empty();
  }

  private FollowPolicyResponse imageIn(
      Form wanted, PolicyImage whole, @Nullable ExcerptIndex index) {
    form = wanted;
    sent = whole.snapshot().version();
    passed = sent;
    PolicyImage image;
    if (form == Form.WITHOUT_FAR_NODES && index != null) {
      image = index.excerptFor(node);
      marksHash = index.hashMarks();
      comparedShared = index.shared();

    } else {
      image = cut(whole);
    }
    return FollowPolicyResponse.newBuilder().setImage(bytes(PolicyCodec.encode(image))).build();
  }

  private PolicyImage cut(PolicyImage whole) {
    return form == Form.EXCERPT ? new PolicyExcerpt(node).of(whole) : whole;
  }

  /** A follower that knows of the protection would refuse the records that precede it. */
  private boolean missesProtection(PolicyImage image) {
    Resource protection = image.snapshot().resources().get(PolicySnapshot.PROTECTION);
    return protection != null && sent < protection.version();
  }

  private static ByteString digestOf(PolicyImage image) {
    return bytes(image.snapshot().digest().toArray());
  }

  private static ByteString bytes(byte[] encoded) {
    return UnsafeByteOperations.unsafeWrap(encoded);
  }
}
