// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.bundles;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.models.ModelIntake;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.bundles.format.BundleException;
import io.rhizome.node.models.bundles.format.BundleReader;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.vectors.VectorsFeature;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.enrollment.OperatorTrust;
import io.rhizome.node.policy.revocations.Revocations;
import io.rhizome.store.DamagedFileException;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import io.rhizome.v1.ImportBundleResponse;
import io.rhizome.v1.ImportBundleResponse.Part;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Takes in one bundle whose head is authentic. Its files go straight to disk, where they stay
 * invisible until the last byte has been verified. Closing it deletes them unless it has finished.
 * Blocks; not thread-safe.
 */
final class BundleImport implements AutoCloseable {
  private final PolicyStore store;
  private final Revocations revocations;
  private final Models models;
  private final EventSink events;
  private final BundleOpener opener;
  private final SiteBundles bundles;
  private final BundleReader reader;
  private final ModelIntake intake;
  private final Deque<Section> sections = new ArrayDeque<>();
  private final List<Item> wanted = new ArrayList<>();
  private final List<Part> parts = new ArrayList<>();
  private ByteString start;
  private @Nullable OpenedBundle bundle;
  private long sectionBytes;

  /**
   * The bytes of one file.
   *
   * @param cipher shared by the files of an item; null if the item is skipped
   */
  private record Section(Item item, Manifest.File file, @Nullable BundleCipher cipher) {}

  BundleImport(
      PolicyStore store,
      Revocations revocations,
      Models models,
      EventSink events,
      BundleOpener opener,
      SiteBundles bundles,
      BundleReader reader) {
    this.store = store;
    this.revocations = revocations;
    this.models = models;
    this.events = events;
    this.opener = opener;
    this.bundles = bundles;
    this.reader = reader;
    intake = models.newIntake();
    start = ByteString.copyFrom(reader.head().encode());
  }

  /** Takes the next bytes after the head. Throws as soon as the bundle is known to be of no use. */
  void accept(ByteBuffer piece) throws BundleException, ModelException, IOException {
    ByteBuffer body = reader.next(piece);
    if (bundle == null) {
      long startBytes = reader.head().headBytes() + reader.head().header().getContentsBytes();
      start = start.concat(ByteString.copyFrom(BundleReader.take(body, startBytes - start.size())));
      if (start.size() < startBytes) {
        return;
      }
      bundle = opener.open(start);
      plan(bundle);
    }
    writeFiles(body);
  }

  private void plan(OpenedBundle opened) throws BundleException, ModelException, IOException {
    parts.add(describePolicy(opened));
    ItemChoice choice = bundles.choose(opened);
    for (Item item : opened.items()) {
      BundleCipher cipher = plan(opened, item, choice);
      item.files().forEach(file -> sections.add(new Section(item, file, cipher)));
    }
    if (parts.stream().noneMatch(Part::getTaken) && bundles.newRevocations(opened).isEmpty()) {
      throw new BundleException(
          (bundles.hasSeen(opened) ? "this node has taken the bundle already" : "the bundle is old")
              + ", so it changes nothing. "
              + parts.stream()
                  .map(part -> part.getName() + ": " + part.getDetail())
                  .collect(Collectors.joining("; ")));
    }
  }

  private Part describePolicy(OpenedBundle opened) {
    String name = "policy version " + opened.version();
    if (opened.notNewer() == null) {
      return part(name, true, "replaces version " + store.snapshot().version());
    }
    return bundles.confirms(opened)
        ? part(name, true, "confirms the version that this node has")
        : part(name, false, opened.notNewer());
  }

  /** Returns the cipher of an item's files, or null if this node needs none of them. */
  private @Nullable BundleCipher plan(OpenedBundle opened, Item item, ItemChoice choice)
      throws BundleException, ModelException, IOException {
    Optional<String> denialReason = choice.denialReason(item);
    if (denialReason.isPresent()) {
      parts.add(part(item.name(), false, denialReason.get()));
      return null;
    }
    if (models.manifest(item.manifest().id()).filter(choice::trusts).isPresent()) {
      boolean toServe = !item.isRelease() && !bundles.hasSeen(opened) && !isServedHere(item);
      if (!bundles.hasSeen(opened)) {
        wanted.add(item);
      }
      parts.add(
          part(item.name(), toServe, toServe ? choice.outlook(item) : "this node has it already"));
      return null;
    }
    Optional<byte[]> key = opener.keyOf(item);
    if (key.isEmpty()) {
      parts.add(
          part(item.name(), false, "policy kept it from this node when the bundle was written"));
      return null;
    }
    intake.expect(item.manifest());
    wanted.add(item);
    parts.add(part(item.name(), true, choice.outlook(item)));
    return new BundleCipher(key.get());
  }

  private boolean isServedHere(Item item) {
    return models.resident().stream()
        .anyMatch(held -> held.manifest().equals(item.id()) && held.state().isServed());
  }

  private static Part part(String name, boolean taken, String detail) {
    return Part.newBuilder().setName(name).setTaken(taken).setDetail(detail).build();
  }

  private void writeFiles(ByteBuffer body) throws BundleException, IOException {
    for (Section section = sections.peek(); section != null; section = sections.peek()) {
      ByteBuffer bytes = BundleReader.take(body, section.file().bytes() - sectionBytes);
      sectionBytes += bytes.remaining();
      if (section.cipher() != null) {
        try {
          intake.write(section.file(), ByteBuffer.wrap(section.cipher().apply(bytes)));
        } catch (DamagedFileException e) {
          throw BundleException.damaged(
              "file '%s' of %s does not match its digest"
                  .formatted(section.file().name(), section.item().name()));
        }
      }
      if (sectionBytes < section.file().bytes()) {
        return;
      }
      sections.remove();
      sectionBytes = 0;
    }
  }

  /**
   * Stores the items, and then applies the policy, so that placement finds the files here.
   *
   * @param replace true if the bundle may give an embedder's name other vectors
   */
  ImportBundleResponse finish(VectorsFeature vectors, boolean replace)
      throws BundleException, ModelException, IOException {
    reader.finish();
    // The node's policy may have changed while the files arrived.
    OpenedBundle whole = opener.open(start);
    ItemChoice choice = bundles.choose(whole);
    List<Item> arriving = wanted.stream().filter(item -> !item.isRelease()).toList();
    List<SignedManifest> switching =
        arriving.stream().filter(choice::isUnhindered).map(Item::manifest).toList();
    vectors.checkBundle(
        arriving.stream().map(Item::manifest).toList(),
        switching,
        whole.notNewer() == null ? whole.policy().snapshot() : store.snapshot(),
        replace);
    int lacked = bundles.newRevocations(whole).size();
    intake.keep(() -> bundles.record(whole, wanted, true));
    if (replace) {
      vectors.switchAtOnce(switching);
    }
    try {
      bundles.apply(whole);
    } catch (PolicyException e) {
      throw new IOException(
          "the bundle is stored, and the node keeps trying to apply its policy: " + e.getMessage(),
          e);
    }
    int refused = bundles.newRevocations(whole).size();
    if (lacked > refused) {
      parts.add(1, part("revocations", true, (lacked - refused) + " new"));
    }
    if (refused > 0) {
      parts.add(
          part(
              "revocations",
              false,
              refused + " with a signer that is revoked, expired or unknown here"));
    }
    nameUntrustedModels(whole);
    String site = whole.head().header().getSite();
    String taken =
        parts.stream()
            .filter(Part::getTaken)
            .map(Part::getName)
            .limit(5)
            .collect(Collectors.joining(", "));
    events.record(
        "bundle-imported",
        site,
        site,
        "site %s took a bundle with %s".formatted(site, taken),
        whole.head().id());
    return ImportBundleResponse.newBuilder().addAllParts(parts).build();
  }

  private void nameUntrustedModels(OpenedBundle whole) {
    OperatorTrust trust =
        OperatorTrust.of(
            revocations
                .current()
                .applyTo(whole.notNewer() == null ? whole.policy().snapshot() : store.snapshot()));
    for (SignedManifest stored : models.manifests()) {
      NodeId signer = NodeId.of(stored.signer());
      if (!trust.counts(signer, stored.id())
          && wanted.stream().noneMatch(item -> item.manifest().id().equals(stored.id()))) {
        parts.add(
            part(
                "the stored " + stored,
                false,
                "its signer is revoked, so it will not load again; to keep it, an operator runs `rhizome model sign %s --signed-by %s` and sends a new bundle"
                    .formatted(stored.id(), signer.shortName())));
      }
    }
  }

  @Override
  public void close() {
    intake.close();
  }
}
