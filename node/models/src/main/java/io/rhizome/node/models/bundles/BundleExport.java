// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.bundles;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.keys.Envelopes;
import io.rhizome.node.keys.RecoveryCode;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.mesh.members.KnownMember;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.transport.BlockingClientStream.MessageSink;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.bundles.format.BundleException;
import io.rhizome.node.models.bundles.format.BundleHead;
import io.rhizome.node.models.bundles.format.BundleReader;
import io.rhizome.node.models.support.BoundedWait;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.transfer.ManifestMessages;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStatus;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.OperatorTrust;
import io.rhizome.node.policy.enrollment.RevokedBody;
import io.rhizome.node.policy.quorum.DeliveredPolicy;
import io.rhizome.node.policy.revocations.Revocations;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import io.rhizome.v1.BundleContents;
import io.rhizome.v1.BundleHeader;
import io.rhizome.v1.BundleSecrets;
import io.rhizome.v1.UpgradeNodeInfo;
import io.rhizome.v1.UpgradeStatus;
import io.rhizome.v1.WriteBundleRequest;
import io.rhizome.v1.WriteBundleResponse;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes one bundle, all but its signature. Fetches the items that this node lacks. Only the site's
 * nodes can read the bundle, and only those that may hold a model can read its files. Blocks.
 */
final class BundleExport {
  private static final Logger log = LoggerFactory.getLogger(BundleExport.class);

  /** Leaves room in the head for the keys of some hundred nodes. */
  private static final int MAX_ORIGIN_BYTES = 52 << 10;

  private static final Duration STALE = Duration.ofMinutes(1);
  private static final int MAX_NAMED_SITES = 10;

  private final PolicyStore store;
  private final Revocations revocations;
  private final KnownMembers members;
  private final PolicyRouting currentRouting;
  private final Models models;
  private final NodeRuntime runtime;
  private final DeliveredPolicy delivery;
  private final Supplier<CompletableFuture<UpgradeStatus>> upgrade;
  private final WriteBundleRequest request;
  private final BooleanSupplier cancelled;
  private final List<String> warnings = new ArrayList<>();
  private final Map<Digest, Keyed> items = new LinkedHashMap<>();

  /** An item with the key of its files. */
  private record Keyed(Item item, ByteString key) {}

  BundleExport(
      PolicyStore store,
      Revocations revocations,
      KnownMembers members,
      PolicyRouting routing,
      Models models,
      NodeRuntime runtime,
      DeliveredPolicy delivery,
      Supplier<CompletableFuture<UpgradeStatus>> upgrade,
      WriteBundleRequest request,
      BooleanSupplier cancelled) {
    this.store = store;
    this.revocations = revocations;
    this.members = members;
    currentRouting = routing;
    this.models = models;
    this.runtime = runtime;
    this.delivery = delivery;
    this.upgrade = upgrade;
    this.request = request;
    this.cancelled = cancelled;
  }

  /** Sends the header, and then the body. */
  void send(MessageSink<WriteBundleResponse> sink)
      throws BundleException, ModelException, IOException {
    if (!store.snapshot().isProtected()) {
      throw new BundleException(
          "this mesh is not protected, so a site could not verify a bundle's policy; run: `rhizome policy protect`");
    }
    if (request.getSigner().size() != NodeId.BYTES) {
      throw new BundleException(
          "signer: an operator's id has 32 bytes, not " + request.getSigner().size());
    }
    // The age is read before the policy, which can only get newer.
    PolicyStatus status = store.status();
    long nowMillis = runtime.wallMillis();
    PolicyImage policy = await(store.whole().toCompletableFuture());
    List<Roster.Entry> nodes =
        nodesOfSite(Enrollments.of(revocations.current().applyTo(policy.snapshot())));
    addModels(policy.snapshot(), nodes);
    addReleases(new VersionDocuments(policy.snapshot()), nodes);
    if (items.size() > BundleHead.MAX_ITEMS) {
      throw tooMany(items.size());
    }
    warnOfRevokedSigners(policy.snapshot());
    if (status.overdueNanos() > STALE.toNanos()) {
      warnings.add(
          "this node is out of touch with the voters, so its policy may be old; `rhizome policy status` shows the others");
    }

    PolicyImage delivered =
        request.getWholePolicy()
            ? policy
            : delivery.cutFor(nodes.stream().map(Roster.Entry::id).toList(), policy);
    byte[] key = BundleCipher.newKey();
    byte[] contents =
        new BundleCipher(key).apply(contents(delivered).toByteString().asReadOnlyByteBuffer());
    if (contents.length > BundleHead.MAX_CONTENTS_BYTES) {
      throw new BundleException(
          "policy and the manifests have %d bytes, which is too many; name fewer models"
              .formatted(contents.length));
    }
    BundleHeader.Builder header =
        BundleHeader.newBuilder()
            .setMesh(delivery.mesh())
            .setSite(request.getSite())
            .setWrittenMillis(nowMillis)
            .setPolicyVersion(policy.snapshot().version())
            .setConfirmedMillis(
                status.ageNanos() == Long.MAX_VALUE
                    ? 0
                    : Math.max(0, nowMillis - TimeUnit.NANOSECONDS.toMillis(status.ageNanos())))
            .setEnvelope(seal(secrets(key, policy).toByteArray(), request.getSite(), nodes))
            .setContentsBytes(contents.length)
            .setContentsSha256(ByteString.copyFrom(Digest.sha256(contents).bytes()));
    for (Keyed each : items.values()) {
      header
          .addItems(each.item().name())
          .setFilesBytes(header.getFilesBytes() + each.item().bytes());
    }
    sink.accept(
        WriteBundleResponse.newBuilder().setHeader(header).addAllWarnings(warnings).build());
    for (ByteBuffer rest = ByteBuffer.wrap(contents); rest.hasRemaining(); ) {
      sink.accept(chunk(ByteString.copyFrom(BundleReader.take(rest, BundleHead.PIECE_BYTES))));
    }
    for (Keyed each : items.values()) {
      sendFiles(each.item(), new BundleCipher(each.key().toByteArray()), sink);
    }
  }

  /**
   * Names the site's models that the revocation of an operator, which the site has missed, may end.
   */
  private void warnOfRevokedSigners(PolicySnapshot policy) {
    OperatorTrust trust = OperatorTrust.of(policy);
    List<KnownMember> away =
        members.all().stream()
            .filter(member -> !member.present() && member.site().equals(request.getSite()))
            .toList();
    for (Resource revoked : policy.list(EnrollmentKind.REVOKED.text()).values()) {
      RevokedBody body = RevokedBody.parse(revoked.key(), revoked.body());
      if (body.handover() == null || body.name().equals(RecoveryCode.OPERATOR)) {
        continue;
      }
      NodeId signer = NodeId.parse(revoked.key().name());
      away.stream()
          .filter(member -> member.lastSeenMillis() < revoked.stampMillis())
          .flatMap(member -> member.models().stream())
          .filter(held ->
              !EngineResidency.isEngineModel(held)
                  && !items.containsKey(Digest.parse(held.manifest()))
                  && !trust.counts(signer, Digest.parse(held.manifest())))
          .map(held -> held.model() + ":" + held.version())
          .distinct()
          .forEach(model ->
              warnings.add(
                  "if the revoked operator %1$s signed the site's %2$s, the site will not load it again; to keep it, run `rhizome model sign %2$s --signed-by %1$s` and write the bundle again"
                      .formatted(body.name(), model)));
    }
  }

  private static BundleException tooMany(int count) {
    return new BundleException(
        "a bundle has at most %d models and releases, not %d; write several"
            .formatted(BundleHead.MAX_ITEMS, count));
  }

  private List<Roster.Entry> nodesOfSite(Enrollments enrollments) throws BundleException {
    List<Roster.Entry> nodes =
        enrollments.nodes().stream()
            .filter(entry -> OwnSite.of(entry.labels()).equals(request.getSite()))
            .toList();
    if (nodes.isEmpty() || request.getSite().isEmpty()) {
      throw new BundleException(
          "site: no node was enrolled at '%.128s'; `rhizome site ls` lists the sites, such as: %s"
              .formatted(
                  request.getSite(),
                  enrollments.nodes().stream()
                      .map(entry -> OwnSite.of(entry.labels()))
                      .filter(site -> !site.isEmpty())
                      .distinct()
                      .sorted()
                      .limit(MAX_NAMED_SITES)
                      .collect(Collectors.joining(", "))));
    }
    return nodes;
  }

  private void addModels(PolicySnapshot policy, List<Roster.Entry> nodes)
      throws BundleException, ModelException, IOException {
    if (request.getModelsCount() > BundleHead.MAX_ITEMS) {
      throw tooMany(request.getModelsCount());
    }
    PolicyRouting routing = currentRouting.under(policy);
    for (WriteBundleRequest.Model wanted : request.getModelsList()) {
      try {
        Manifest.requireName("model", wanted.getName());
      } catch (IllegalArgumentException e) {
        throw new BundleException(String.valueOf(e.getMessage()), e);
      }
      List<Roster.Entry> allowed = allowedNodes(routing, wanted.getName(), nodes);
      SignedManifest manifest =
          await(models.fetchAhead(wanted.getName(), wanted.getVersion(), progress -> {}));
      if (models.manifest(manifest.id()).isEmpty()) {
        throw new BundleException(
            "no present operator signed %s; run: `rhizome model sign`".formatted(manifest));
      }
      Item item = add(manifest, allowed);
      new VersionDocuments(policy)
          .whyUnused(item.model(), item.version())
          .ifPresent(why ->
              warnings.add(
                  "while it is cut off, the site will store %s and not use it: %s"
                      .formatted(item.name(), why)));
    }
  }

  private List<Roster.Entry> allowedNodes(
      PolicyRouting routing, String model, List<Roster.Entry> nodes) throws BundleException {
    // Only a node's own labels say whether its device is encrypted.
    Map<NodeId, Map<String, String>> lastSeen = new HashMap<>();
    members.all().forEach(member -> lastSeen.put(member.id(), member.labels()));
    List<Roster.Entry> allowed = new ArrayList<>();
    String refusal = "";
    for (Roster.Entry entry : nodes) {
      String denialReason =
          routing.checkHolder(model, entry.id(), lastSeen.getOrDefault(entry.id(), entry.labels()));
      if (denialReason == null) {
        allowed.add(entry);
      } else {
        refusal = "policy keeps '%s' from node %s: %s".formatted(model, entry.name(), denialReason);
      }
    }
    if (allowed.isEmpty()) {
      throw new BundleException(
          "no node of site '%s' may hold the model, so leave it out; %s"
              .formatted(request.getSite(), refusal));
    }
    if (!refusal.isEmpty()) {
      warnings.add("%s; import the bundle at %s".formatted(refusal, allowed.get(0).name()));
    }
    return allowed;
  }

  private void addReleases(VersionDocuments documents, List<Roster.Entry> nodes)
      throws BundleException, ModelException, IOException {
    if (!request.getRelease()) {
      return;
    }
    SortedMap<String, String> releases = documents.releases();
    if (releases.isEmpty()) {
      throw new BundleException("policy names no release; run `rhizome upgrade PACKAGE` first");
    }
    for (String platform :
        request.getPlatformsCount() == 0
            ? releases.keySet()
            : new TreeSet<>(request.getPlatformsList())) {
      String id = releases.get(platform);
      if (id == null) {
        throw new BundleException(
            "platform: policy names no release for '%.64s', only for %s"
                .formatted(platform, String.join(", ", releases.keySet())));
      }
      var _ = add(await(models.releases().fetch(Digest.parse(id))), nodes);
    }
    if (!documents.isUpgradeComplete() && !hasNothingToSwitch(await(upgrade.get()))) {
      warnings.add(
          "while it is cut off, the site will store the release and not switch to it; to let it switch without a link, run `rhizome upgrade complete` and write the bundle again");
    }
  }

  /** True if each node of the site runs the release, or takes no part in the upgrade. */
  private boolean hasNothingToSwitch(UpgradeStatus status) {
    List<String> stages =
        status.getNodesList().stream()
            .filter(each -> each.getSite().equals(request.getSite()))
            .map(UpgradeNodeInfo::getStage)
            .toList();
    return !stages.isEmpty() && List.of("PROVING", "DONE", "EXCLUDED").containsAll(stages);
  }

  private Item add(SignedManifest manifest, List<Roster.Entry> readers) {
    byte[] key = BundleCipher.newKey();
    Item item = new Item(manifest, seal(key, manifest.id().toString(), readers));
    items.put(manifest.id(), new Keyed(item, ByteString.copyFrom(key)));
    return item;
  }

  private ByteString seal(byte[] secret, String subject, List<Roster.Entry> readers) {
    return ByteString.copyFrom(
        Envelopes.seal(
            secret,
            BundleCipher.context(delivery.mesh(), subject),
            readers.stream().map(Roster.Entry::key).toList()));
  }

  private BundleContents contents(PolicyImage policy) {
    BundleContents.Builder contents =
        BundleContents.newBuilder()
            .setPolicy(ByteString.copyFrom(PolicyCodec.encode(policy)))
            .setEpoch(ByteString.copyFrom(delivery.encodedEpoch()));
    revocations.encode(true).forEach(each -> contents.addRevocations(ByteString.copyFrom(each)));
    for (Keyed each : items.values()) {
      contents
          .addItemsBuilder()
          .setManifest(ManifestMessages.toMessage(each.item().manifest()))
          .setEnvelope(each.item().envelope());
    }
    return contents.build();
  }

  /** An origin may have the mesh key in one of its proposals, so it is a secret too. */
  private BundleSecrets secrets(byte[] key, PolicyImage policy) {
    Origin origin =
        policy
            .origins()
            .get(EnrollmentKind.OPERATOR.key(NodeId.of(request.getSigner().toByteArray())));
    byte[] encoded = origin == null ? new byte[0] : PolicyCodec.encode(origin);
    return BundleSecrets.newBuilder()
        .setKey(ByteString.copyFrom(key))
        .setSignerOrigin(
            encoded.length > MAX_ORIGIN_BYTES ? ByteString.EMPTY : ByteString.copyFrom(encoded))
        .build();
  }

  private void sendFiles(Item item, BundleCipher cipher, MessageSink<WriteBundleResponse> sink)
      throws IOException {
    Path directory = models.verifiedFiles(item.manifest());
    ByteBuffer buffer = ByteBuffer.allocate(BundleHead.PIECE_BYTES);
    for (Manifest.File file : item.files()) {
      try (FileChannel channel = FileChannel.open(directory.resolve(file.name()))) {
        while (channel.read(buffer.clear()) >= 0) {
          sink.accept(chunk(UnsafeByteOperations.unsafeWrap(cipher.apply(buffer.flip()))));
        }
      }
    }
  }

  private static WriteBundleResponse chunk(ByteString bytes) {
    return WriteBundleResponse.newBuilder().setChunk(bytes).build();
  }

  /** Waits for a download, which has time limits of its own, unless the caller leaves. */
  private <T> T await(CompletableFuture<T> result)
      throws BundleException, ModelException, IOException {
    while (!cancelled.getAsBoolean()) {
      try {
        return result.get(1, TimeUnit.SECONDS);
      } catch (TimeoutException e) {
        log.trace("a bundle waits for a download", e);
      } catch (ExecutionException e) {
        if (e.getCause() instanceof ModelException known) {
          throw known;
        }
        throw new BundleException(String.valueOf(BoundedWait.cause(e).getMessage()), e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        break;
      }
    }
    throw new IOException("the node is stopping, or the call has ended");
  }
}
