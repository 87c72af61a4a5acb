// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.bundles;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.Envelopes;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.models.bundles.format.BundleException;
import io.rhizome.node.models.bundles.format.BundleHead;
import io.rhizome.node.models.transfer.ManifestMessages;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.OperatorTrust;
import io.rhizome.node.policy.quorum.DeliveredPolicy;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.store.Digest;
import io.rhizome.v1.BundleContents;
import io.rhizome.v1.BundleHeader;
import io.rhizome.v1.BundleSecrets;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Verifies and decrypts the bundles that reach this node. Changes nothing. Thread-safe. */
final class BundleOpener {
  private final Identity self;
  private final Supplier<Enrollments> enrollments;
  private final DeliveredPolicy policy;

  BundleOpener(Identity self, Supplier<Enrollments> enrollments, DeliveredPolicy policy) {
    this.self = self;
    this.enrollments = enrollments;
    this.policy = policy;
  }

  /** The refusal of an excerpt by a node that was away when its vote moved. */
  static final class ExcerptAtVoterException extends BundleException {
    private static final long serialVersionUID = 1L;

    static final String CAUSE =
        "the bundle has only an excerpt of policy, and this node still votes";
    static final String REMEDY = "write one with `rhizome bundle write --whole-policy`";

    ExcerptAtVoterException() {
      super(CAUSE + "; " + REMEDY);
    }
  }

  /**
   * Checks that an operator of this mesh signed the head for this node, and returns the key of the
   * contents. Until then, the node spends no more than one message on a caller.
   */
  byte[] authenticate(BundleHead head) throws BundleException {
    Enrollments known = enrollments.get();
    BundleHeader header = head.header();
    if (!header.getMesh().equals(policy.mesh())) {
      throw new BundleException(
          "the bundle is for another mesh, %s; write one at a node of this mesh"
              .formatted(header.getMesh()));
    }
    if (known.revoked(head.signer()).isPresent()) {
      throw new BundleException(
          "the bundle's signer, operator %s, has been revoked; write a new bundle with another key"
              .formatted(head.signer().shortName()));
    }
    Optional<PublicKey> operator = keyOf(known.trust(), head.signer());
    if (operator.isPresent()) {
      requireSignature(head, operator.get());
    }
    String site = OwnSite.of(known.labels(self.nodeId()));
    if (!header.getSite().equals(site)) {
      throw new BundleException(
          "the bundle is for site '%s', and this node %s; import it there, or write one with --site '%s'"
              .formatted(
                  header.getSite(),
                  site.isEmpty() ? "has no site" : "is at site '" + site + "'",
                  site));
    }
    BundleSecrets secrets = secretsOf(header);
    if (operator.isEmpty()) {
      requireSignature(head, enrolledKey(head.signer(), secrets.getSignerOrigin(), known));
    }
    return secrets.getKey().toByteArray();
  }

  private static Optional<PublicKey> keyOf(OperatorTrust trust, NodeId operator) {
    return trust.keyOf(operator).filter(key -> trust.isOperator(operator.toString()));
  }

  private static void requireSignature(BundleHead head, PublicKey key) throws BundleException {
    if (!head.isSignedBy(key)) {
      throw new BundleException(
          "the bundle was changed after an operator had signed it; write a new one");
    }
  }

  private BundleSecrets secretsOf(BundleHeader header) throws BundleException {
    byte[] plain =
        unseal(header.getEnvelope(), header.getSite())
            .orElseThrow(() ->
                new BundleException(
                    "the bundle was written before this node had its key; import it at another node of the site, or write a new one"));
    try {
      return BundleSecrets.parseFrom(plain);
    } catch (InvalidProtocolBufferException e) {
      throw BundleException.damaged("its envelope is malformed");
    }
  }

  /** Returns the key of an item's files; empty if the writer kept it from this node. */
  Optional<byte[]> keyOf(Item item) throws BundleException {
    return unseal(item.envelope(), item.id());
  }

  private Optional<byte[]> unseal(ByteString envelope, String subject) throws BundleException {
    try {
      return Envelopes.open(
          envelope.toByteArray(), self, BundleCipher.context(policy.mesh(), subject));
    } catch (GeneralSecurityException e) {
      throw BundleException.damaged("an envelope does not open");
    }
  }

  /** Returns the key of an operator who was enrolled while this node was cut off. */
  private PublicKey enrolledKey(NodeId signer, ByteString encoded, Enrollments known)
      throws BundleException {

    try {
      Origin origin = PolicyCodec.origin(encoded.toByteArray());
      policy.signatures().orElseThrow(() -> unknown(signer)).require(origin);
      return keyOf(known.trust().withEnrollments(origin), signer)
          .orElseThrow(() -> unknown(signer));
    } catch (PolicyException | IllegalArgumentException e) {
      throw unknown(signer);
    }
  }

  private static BundleException unknown(NodeId signer) {
    return new BundleException(
        "this node knows no operator %s, who signed the bundle; write one with the key of an operator whom the site knows"
            .formatted(signer.shortName()));
  }

  /** Verifies the head and the contents of a bundle, and its policy if that is newer. */
  OpenedBundle open(ByteString start) throws BundleException {
    ByteBuffer bytes = start.asReadOnlyByteBuffer();
    BundleHead head = BundleHead.read(bytes);
    byte[] key = authenticate(head);
    if (!Digest.sha256(bytes.duplicate())
        .equals(Digest.of(head.header().getContentsSha256().toByteArray()))) {
      throw BundleException.damaged("its policy does not match its digest");
    }
    OpenedBundle bundle = decode(head, start, new BundleCipher(key).apply(bytes));
    if (bundle.version() != head.header().getPolicyVersion()
        || bundle.items().size() != head.header().getItemsCount()
        || bundle.items().stream().mapToLong(Item::bytes).sum() != head.header().getFilesBytes()) {
      throw BundleException.damaged("its contents are not what its header says");
    }

    if (bundle.notNewer() == null) {
      if (bundle.policy().snapshot().isExcerpt() && policy.needsWhole(bundle.epoch())) {
        throw new ExcerptAtVoterException();
      }
      try {
        policy.check(bundle.policy(), bundle.epoch());
      } catch (PolicyException e) {
        throw new BundleException(
            "the bundle's policy is refused: %s; write a bundle at another node"
                .formatted(e.getMessage()),
            e);
      }
    }
    PolicySnapshot newest =
        bundle.notNewer() == null ? bundle.policy().snapshot() : enrollments.get().policy();
    if (!OperatorTrust.of(newest).isOperator(head.signer().toString())) {
      throw unknown(head.signer());
    }
    return bundle;
  }

  private OpenedBundle decode(BundleHead head, ByteString start, byte[] plain)
      throws BundleException {
    try {
      BundleContents contents = BundleContents.parseFrom(plain);
      PolicyImage image = PolicyCodec.image(contents.getPolicy().toByteArray());
      EpochStatement epoch =
          contents.getEpoch().isEmpty()
              ? null
              : PolicyCodec.epoch(contents.getEpoch().toByteArray());
      List<Item> items = new ArrayList<>();
      for (BundleContents.Item each : contents.getItemsList()) {
        Item item = new Item(ManifestMessages.fromMessage(each.getManifest()), each.getEnvelope());
        if (items.size() >= head.header().getItemsCount()
            || !item.name().equals(head.header().getItems(items.size()))) {
          throw BundleException.damaged("its contents are not what its header says");
        }
        items.add(item);
      }
      String notNewer = policy.whyNotNewer(image.snapshot().version(), epoch).orElse(null);
      List<Origin> revocations =
          contents.getRevocationsList().stream()
              .map(each -> PolicyCodec.origin(each.toByteArray()))
              .toList();
      return new OpenedBundle(head, start, image, epoch, notNewer, revocations, items);
    } catch (InvalidProtocolBufferException | MalformedException | IllegalArgumentException e) {
      throw new BundleException(
          "this release cannot read the bundle's contents: %s; write it at a node of this release"
              .formatted(e.getMessage()),
          e);
    }
  }
}
