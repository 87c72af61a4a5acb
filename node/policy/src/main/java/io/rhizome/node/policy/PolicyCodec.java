// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Encodes proposals, records and images: big-endian, length-prefixed and canonical, so that the
 * bytes can be signed. Decoding is bounded by {@link PolicyLimits} and throws {@link
 * IllegalArgumentException} for malformed input.
 */
public final class PolicyCodec {
  private static final String SIGNED = "rhizome-proposal-v1\0";
  private static final String EPOCH = "rhizome-epoch-v1\0";
  private static final byte FORMAT = 1;

  /** The format of an image with origins. It leaves out the bodies and changes that they repeat. */
  private static final byte SIGNED_FORMAT = 2;

  /** Begins a record with an origin, in the place of the version. */
  private static final long SIGNED_RECORD = -1;

  /** More origins and tombstones than the limits of policy allow. */
  private static final int MAX_ORIGINS = 1 << 17;

  /** Begins the copy of an excerpt. Earlier releases read a bad length, and fetch the whole. */
  private static final int EXCERPT_COPY = -1;

  private static final int MAX_MESH_CHARS = 64;
  private static final int MAX_AUTHOR_CHARS = PolicyLimits.MAX_SUBJECT_CHARS + 16;
  private static final int MAX_VOTERS = 16;
  private static final int MAX_KIND_CHARS = 16;
  private static final int MAX_KEY_CHARS = 256;

  private PolicyCodec() {}

  /** Encodes a proposal. Only decoding enforces the size limit. */
  public static byte[] encode(Proposal proposal) {
    return written(out -> {
      body(out, proposal);
      Proof proof = proposal.proof();
      text(out, proof.by().name());
      text(out, proof.subject());
      bytes(out, proof.statement().toArray());
      bytes(out, proof.signature().toArray());
    });
  }

  /** Reads {@link #encode(Proposal)}. */
  public static Proposal proposal(byte[] encoded) {
    if (encoded.length > PolicyLimits.MAX_PROPOSAL_BYTES) {
      throw new IllegalArgumentException(
          "a proposal of %d bytes, at most %d are allowed: commit it in parts"
              .formatted(encoded.length, PolicyLimits.MAX_PROPOSAL_BYTES));
    }
    return read(
        encoded,
        in -> {
          ProposalId id = new ProposalId(in.readLong(), in.readLong());
          String mesh = text(in, MAX_MESH_CHARS);
          long basis = in.readLong();
          List<Change> changes = changes(in);
          Proof proof =
              new Proof(
                  Proof.By.valueOf(text(in, MAX_KIND_CHARS)),
                  text(in, PolicyLimits.MAX_SUBJECT_CHARS),
                  Bytes.of(bytes(in, PolicyLimits.MAX_PROOF_BYTES)),
                  Bytes.of(bytes(in, PolicyLimits.MAX_PROOF_BYTES)));
          return new Proposal(id, mesh, basis, changes, proof);
        });
  }

  static Bytes signedBytes(Proposal proposal) {
    return Bytes.of(
        written(out -> {
          out.write(SIGNED.getBytes(StandardCharsets.US_ASCII));
          body(out, proposal);
        }));
  }

  static Bytes digest(PolicySnapshot snapshot) {
    MessageDigest digest;
    try {
      digest = MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
    for (Resource resource : snapshot.resources().values()) {
      if (!PolicySnapshot.isMark(resource.key())) {
        digest.update(
            written(out -> {
              key(out, resource.key());
              text(out, resource.body());
            }));
      }
    }
    return Bytes.of(digest.digest());
  }

  /** Encodes an origin with its grants. */
  public static byte[] encode(Origin origin) {
    return written(out -> write(out, origin));
  }

  /** Reads {@link #encode(Origin)}. */
  public static Origin origin(byte[] encoded) {
    return read(encoded, PolicyCodec::readOrigin);
  }

  private static void write(DataOutputStream out, Origin origin) throws IOException {
    OriginTable table = new OriginTable();
    table.number(origin);
    write(out, table);
  }

  private static Origin readOrigin(DataInputStream in) throws IOException {
    List<Origin> links = readTable(in, PolicyLimits.MAX_ORIGIN_LINKS).all();
    if (links.isEmpty()) {
      throw new IllegalArgumentException("an origin without a proposal");
    }
    return links.get(links.size() - 1);
  }

  private static void write(DataOutputStream out, OriginTable table) throws IOException {
    out.writeInt(table.all().size());
    for (Origin origin : table.all()) {
      bytes(out, encode(origin.proposal()));
      out.writeInt(table.number(origin.grant()));
    }
  }

  private static OriginTable readTable(DataInputStream in, int max) throws IOException {
    OriginTable table = new OriginTable();
    for (int left = count(in, max); left > 0; left--) {
      table.add(proposal(bytes(in, PolicyLimits.MAX_PROPOSAL_BYTES)), in.readInt());
    }
    return table;
  }

  /** Encodes a record. */
  public static byte[] encode(PolicyRecord record) {
    return written(out -> writeAlone(out, record));
  }

  /** Reads {@link #encode(PolicyRecord)}. */
  public static PolicyRecord record(byte[] encoded) {
    return read(encoded, PolicyCodec::readAlone);
  }

  private static void writeAlone(DataOutputStream out, PolicyRecord record) throws IOException {
    if (record.origin() != null) {
      out.writeLong(SIGNED_RECORD);
      write(out, record.origin());
    }
    write(out, record);
  }

  private static PolicyRecord readAlone(DataInputStream in) throws IOException {
    in.mark(Long.BYTES);
    if (in.readLong() == SIGNED_RECORD) {
      return readRecord(in, readOrigin(in));
    }
    in.reset();
    return readRecord(in, null);
  }

  /** Encodes an image. Its size is at most slightly above the totals in {@link PolicyLimits}. */
  public static byte[] encode(PolicyImage image) {
    OriginTable table = new OriginTable();
    image.origins().values().forEach(table::number);
    List<PolicyRecord> records = image.recordsWithoutBlanks();
    records.forEach(record -> table.number(record.origin()));
    boolean signed = !table.all().isEmpty();
    return written(out -> {
      out.writeByte(signed ? SIGNED_FORMAT : FORMAT);
      if (signed) {
        write(out, table);
        out.writeInt(image.origins().size());
        for (Map.Entry<ResourceKey, Origin> each : image.origins().entrySet()) {
          key(out, each.getKey());
          out.writeInt(table.number(each.getValue()));
        }
      }
      out.writeLong(image.snapshot().version());
      out.writeInt(image.snapshot().resources().size());
      for (Resource resource : image.snapshot().resources().values()) {
        key(out, resource.key());
        out.writeLong(resource.version());
        boolean inOrigin = resource.body().equals(bodyIn(image.origins(), resource.key()));
        text(out, inOrigin ? "" : resource.body());
        text(out, resource.author());
        out.writeLong(resource.stampMillis());
      }
      out.writeInt(records.size());
      for (PolicyRecord record : records) {
        if (signed) {
          out.writeInt(table.number(record.origin()));
        }
        write(out, record);
      }
    });
  }

  /** Returns the body that a resource's origin gives it, or an empty text. */
  private static String bodyIn(Map<ResourceKey, Origin> origins, ResourceKey key) {
    return Optional.ofNullable(origins.get(key))
        .flatMap(origin -> origin.change(key))
        .map(Change::body)
        .orElse("");
  }

  /** Reads {@link #encode(PolicyImage)}. */
  public static PolicyImage image(byte[] encoded) {
    return read(encoded, PolicyCodec::readImage);
  }

  private static PolicyImage readImage(DataInputStream in) throws IOException {
    byte format = in.readByte();
    if (format != FORMAT && format != SIGNED_FORMAT) {
      throw new IllegalArgumentException("a policy image of an unknown format");
    }
    boolean signed = format == SIGNED_FORMAT;
    OriginTable table = signed ? readTable(in, MAX_ORIGINS) : new OriginTable();
    SortedMap<ResourceKey, Origin> origins = new TreeMap<>();
    for (int left = signed ? count(in, MAX_ORIGINS) : 0; left > 0; left--) {
      ResourceKey key = key(in);
      Origin origin = table.get(in.readInt());
      if (origin == null) {
        throw new IllegalArgumentException(key + " has an empty origin");
      }
      origins.put(key, origin);
    }
    long version = in.readLong();
    SortedMap<ResourceKey, Resource> resources = new TreeMap<>();
    // The marks of an excerpt count against no limit.
    for (int left = count(in, PolicyLimits.MAX_RESOURCES + RevocationQuota.MAX_RESOURCES + 2);
        left > 0;
        left--) {
      ResourceKey key = key(in);
      long changed = in.readLong();
      String body = text(in, PolicyLimits.MAX_BODY_BYTES);
      resources.put(
          key,
          new Resource(
              key,
              changed,
              body.isEmpty() ? bodyIn(origins, key) : body,
              text(in, MAX_AUTHOR_CHARS),
              in.readLong()));
    }
    List<PolicyRecord> records = new ArrayList<>();
    for (int left = count(in, PolicyLimits.MAX_RECORDS); left > 0; left--) {
      records.add(readRecord(in, signed ? table.get(in.readInt()) : null));
    }
    return new PolicyImage(new PolicySnapshot(version, resources), records, origins).withBlanks();
  }

  public static byte[] encode(FollowerCopy copy) {
    return written(out -> {
      if (copy.image().snapshot().isExcerpt()) {
        out.writeInt(EXCERPT_COPY);
      }
      out.writeInt(copy.voters().size());
      for (NodeId voter : copy.voters()) {
        out.write(voter.bytes());
      }
      bytes(out, encode(copy.image()));
    });
  }

  /** Reads a copy. That of an excerpt may be followed by the records that were appended to it. */
  public static FollowerCopy followerCopy(byte[] encoded) {
    return read(
        encoded,
        in -> {
          in.mark(Integer.BYTES);
          boolean excerpt = in.readInt() == EXCERPT_COPY;
          if (!excerpt) {
            in.reset();
          }
          List<NodeId> voters = new ArrayList<>();
          for (int left = count(in, MAX_VOTERS); left > 0; left--) {
            voters.add(node(in));
          }
          PolicyImage image = image(bytes(in, encoded.length));
          return new FollowerCopy(voters, excerpt ? replayRest(image, in) : image);
        });
  }

  private static PolicyImage replayRest(PolicyImage image, DataInputStream in) throws IOException {
    PolicyMachine machine = new PolicyMachine(image);
    while (in.available() > 0) {
      machine.replay(readAlone(in));
    }
    return machine.image();
  }

  /** Encodes the records after a version, to be appended to the copy of an excerpt. */
  public static byte[] encodeRecordsAfter(long version, PolicyImage image) {
    return written(out -> {
      for (PolicyRecord record : image.recordsWithoutBlanks()) {
        if (record.version() > version) {
          writeAlone(out, record);
        }
      }
    });
  }

  /** Encodes an epoch statement. */
  public static byte[] encode(EpochStatement epoch) {
    return written(out -> {
      body(out, epoch);
      out.write(epoch.operator().bytes());
      bytes(out, epoch.signature().toArray());
    });
  }

  /** Reads {@link #encode(EpochStatement)}. */
  public static EpochStatement epoch(byte[] encoded) {
    return read(
        encoded,
        in ->
            new EpochStatement(
                text(in, MAX_MESH_CHARS),
                in.readLong(),
                node(in),
                node(in),
                Bytes.of(bytes(in, PolicyLimits.MAX_PROOF_BYTES))));
  }

  /** Encodes an epoch statement for disk, with a leading format byte. */
  public static byte[] encodeStored(EpochStatement epoch) {
    return written(out -> {
      out.writeByte(FORMAT);
      out.write(encode(epoch));
    });
  }

  /** Reads {@link #encodeStored}. */
  public static EpochStatement storedEpoch(byte[] stored) {
    if (stored.length == 0 || stored[0] != FORMAT) {
      throw new IllegalArgumentException("an epoch statement of an unknown format");
    }
    return epoch(Arrays.copyOfRange(stored, 1, stored.length));
  }

  static Bytes signedBytes(EpochStatement epoch) {
    return Bytes.of(
        written(out -> {
          out.write(EPOCH.getBytes(StandardCharsets.US_ASCII));
          body(out, epoch);
        }));
  }

  private static void body(DataOutputStream out, EpochStatement epoch) throws IOException {
    text(out, epoch.mesh());
    out.writeLong(epoch.number());
    out.write(epoch.node().bytes());
  }

  private static NodeId node(DataInputStream in) throws IOException {
    byte[] id = new byte[NodeId.BYTES];
    in.readFully(id);
    return NodeId.of(id);
  }

  private static void body(DataOutputStream out, Proposal proposal) throws IOException {
    out.writeLong(proposal.id().high());
    out.writeLong(proposal.id().low());
    text(out, proposal.mesh());
    out.writeLong(proposal.basis());
    changes(out, proposal.changes());
  }

  private static void write(DataOutputStream out, PolicyRecord record) throws IOException {
    out.writeLong(record.version());
    out.writeLong(record.id().high());
    out.writeLong(record.id().low());
    text(out, record.author());
    out.writeLong(record.stampMillis());
    Origin origin = record.origin();
    boolean inOrigin = origin != null && origin.proposal().changes().equals(record.changes());
    if (origin != null) {
      out.writeBoolean(inOrigin);
    }
    if (!inOrigin) {
      changes(out, record.changes());
    }
  }

  private static PolicyRecord readRecord(DataInputStream in, @Nullable Origin origin)
      throws IOException {
    return new PolicyRecord(
        in.readLong(),
        new ProposalId(in.readLong(), in.readLong()),
        text(in, MAX_AUTHOR_CHARS),
        in.readLong(),
        origin != null && in.readBoolean() ? origin.proposal().changes() : changes(in),
        origin);
  }

  private static void changes(DataOutputStream out, List<Change> changes) throws IOException {
    out.writeInt(changes.size());
    for (Change change : changes) {
      key(out, change.key());
      out.writeLong(change.expected());
      out.writeBoolean(change.body() != null);
      if (change.body() != null) {
        text(out, change.body());
      }
    }
  }

  private static List<Change> changes(DataInputStream in) throws IOException {
    List<Change> changes = new ArrayList<>();
    for (int left = count(in, PolicyLimits.MAX_FOUNDING_CHANGES); left > 0; left--) {
      ResourceKey key = key(in);
      long expected = in.readLong();
      changes.add(
          in.readBoolean()
              ? Change.put(key, text(in, PolicyLimits.MAX_BODY_BYTES), expected)
              : Change.delete(key, expected));
    }
    return changes;
  }

  private static void key(DataOutputStream out, ResourceKey key) throws IOException {
    text(out, key.kind());
    text(out, key.name());
  }

  private static ResourceKey key(DataInputStream in) throws IOException {
    return new ResourceKey(text(in, MAX_KEY_CHARS), text(in, MAX_KEY_CHARS));
  }

  private static void text(DataOutputStream out, String text) throws IOException {
    bytes(out, text.getBytes(StandardCharsets.UTF_8));
  }

  private static String text(DataInputStream in, int maxBytes) throws IOException {
    return new String(bytes(in, maxBytes), StandardCharsets.UTF_8);
  }

  private static void bytes(DataOutputStream out, byte[] bytes) throws IOException {
    out.writeInt(bytes.length);
    out.write(bytes);
  }

  private static byte[] bytes(DataInputStream in, int max) throws IOException {
    byte[] bytes = new byte[count(in, max)];
    in.readFully(bytes);
    return bytes;
  }

  private static int count(DataInputStream in, int max) throws IOException {
    int count = in.readInt();
    if (count < 0 || count > max) {
      throw new IllegalArgumentException("a length of %d, at most %d".formatted(count, max));
    }
    return count;
  }

  @FunctionalInterface
  private interface Writing {
    void to(DataOutputStream out) throws IOException;
  }

  @FunctionalInterface
  private interface Reading<T> {
    T from(DataInputStream in) throws IOException;
  }

  private static byte[] written(Writing writing) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      writing.to(out);
    } catch (IOException e) {
      throw new UncheckedIOException("writing to memory does not fail", e);
    }
    return bytes.toByteArray();
  }

  private static <T> T read(byte[] encoded, Reading<T> reading) {
    try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(encoded))) {
      T value = reading.from(in);
      if (in.available() > 0) {
        throw new IllegalArgumentException("%d bytes too many".formatted(in.available()));
      }
      return value;
    } catch (IOException e) {
      throw new IllegalArgumentException("the data ends too early", e);
    }
  }
}
