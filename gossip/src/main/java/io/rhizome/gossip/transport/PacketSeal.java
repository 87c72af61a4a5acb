// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.transport;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.records.Message;
import io.rhizome.gossip.swim.records.RecordAuthority;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.Random;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Seals packets with AES-256-GCM so that only the sender and the receiver can make or read them.
 *
 * <pre>
 * byte 0        magic and format, 0x51
 * byte 1        the version of this packet: 2, or 1 for a greeting
 * byte 2        the newest version that the sender speaks
 * bytes 3-34    sender
 * bytes 35-50   random bytes drawn when the sender started
 * bytes 51-58   counter, from 0, never repeated under the same random bytes
 * bytes 59-     ciphertext and tag of 16 bytes; bytes 0-58 are authenticated with it
 * </pre>
 *
 * <p>The key is one of the {@link PairKeys}, and the nonce is the counter: a restored disk cannot
 * repeat a nonce, since the random bytes differ. Invalid packets are counted by reason. Not
 * thread-safe.
 *
 * <p>A {@linkplain Greetings greeting} has random bytes in place of ciphertext and tag.
 */
public final class PacketSeal {
  /** Largest packet in bytes. */
  public static final int MAX_PACKET_BYTES = 1_200;

  /** Length of the random bytes drawn at start. */
  public static final int BOOT_BYTES = 16;

  /** The bytes that sealing adds to a packet. */
  public static final int OVERHEAD_BYTES = 3 + NodeId.BYTES + BOOT_BYTES + 8 + 16;

  static final int HEADER_BYTES = OVERHEAD_BYTES - 16;
  static final int TAG_BYTES = 16;

  private static final int GREETING_VERSION = 1;
  private static final int PAIR_KEY_VERSION = 2;
  private static final byte MAGIC = 0x51;

  private final NodeId self;
  private final byte[] boot;
  /*
   * Separate from the decrypting cipher, so that it keeps its key schedule.
   */
  private final Cipher sealing;
  private final Cipher opening;
  private final Drops drops = new Drops();
  private final PairKeys pairs;
  private final SenderSessions sessions = new SenderSessions();
  private long counter;

  /**
   * A decrypted packet and the sender that it names.
   *
   * @param isGreeting true if anybody may have made the packet; the content is then the whole
   *     packet
   */
  public record Opened(NodeId sender, boolean isGreeting, Bytes content) {}

  /** Packets refused so far, by reason. */
  static final class Drops {
    long notSealed;
    long incompatible;
    long notAuthentic;
    long replayed;
  }

  /** A packet that is not yet checked for replay. A greeting has no window. */
  private record Genuine(Opened opened, long number, @Nullable ReplayWindow window) {}

  /**
   * Creates the seal for one process.
   *
   * @param mesh the mesh name; packets of another mesh are rejected
   * @param boot {@link #BOOT_BYTES} random bytes, never used before
   * @param authority gives the secrets of the pairs
   */
  public PacketSeal(String mesh, NodeId self, byte[] boot, RecordAuthority authority) {
    if (boot.length != BOOT_BYTES) {
      throw new IllegalArgumentException("boot must have 16 bytes, not " + boot.length);
    }
    this.self = self;
    this.boot = boot.clone();
    this.pairs = new PairKeys(authority, mesh, self, boot);
    this.sealing = newCipher();
    this.opening = newCipher();
  }

  private static Cipher newCipher() {
    try {
      return Cipher.getInstance("AES/GCM/NoPadding");
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has AES/GCM/NoPadding", e);
    }
  }

  /**
   * Seals at most {@link Message#PACKET_BYTES} bytes for one node. Returns null if that is not
   * enrolled.
   */
  public byte @Nullable [] seal(NodeId to, byte[] content) {
    SecretKeySpec key = pairs.to(to);
    return key == null ? null : seal(key, content);
  }

  /** Returns a greeting that has the size of a sealed packet with that much content. */
  byte[] greeting(int contentBytes, Random random) {
    byte[] rest = new byte[contentBytes + TAG_BYTES];
    random.nextBytes(rest);
    byte[] packet = begin(GREETING_VERSION, counter++, contentBytes);
    System.arraycopy(rest, 0, packet, HEADER_BYTES, rest.length);
    return packet;
  }

  /** Derives the key for a node now, so that this does not lengthen the first round trip. */
  void prepare(NodeId node) {
    var _ = pairs.to(node);
  }

  /** Returns a packet that has only its header. */
  private byte[] begin(int version, long number, int contentBytes) {
    ByteBuffer packet = ByteBuffer.allocate(OVERHEAD_BYTES + contentBytes);
    if (packet.capacity() > MAX_PACKET_BYTES) {
      throw new IllegalArgumentException(
          "a packet has at most 1200 bytes, not " + packet.capacity());
    }
    packet.put(MAGIC).put((byte) version).put((byte) PAIR_KEY_VERSION);
    return packet.put(self.bytes()).put(boot).putLong(number).array();
  }

  private byte[] seal(SecretKeySpec key, byte[] content) {
    long number = counter++;
    byte[] packet = begin(PAIR_KEY_VERSION, number, content.length);
    try {
      sealing.init(Cipher.ENCRYPT_MODE, key, nonce(number));
      sealing.updateAAD(packet, 0, HEADER_BYTES);
      sealing.doFinal(content, 0, content.length, packet, HEADER_BYTES);
      return packet;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("AES-GCM refused to seal", e);
    }
  }

  /** Decrypts a datagram. Counts a drop and returns null if it is not authentic or is a replay. */
  public @Nullable Opened open(long nowNanos, byte[] packet) {
    Genuine genuine = genuine(nowNanos, packet);
    if (genuine == null) {
      return null;
    }
    ReplayWindow window = genuine.window();
    if (window != null && !window.accept(genuine.number())) {
      drops.replayed++;
      return null;
    }
    return genuine.opened();
  }

  /**
   * Decrypts a packet from an authenticated stream. Counts a drop and returns null if it is not
   * authentic or was not sealed by {@code peer}. Skips the replay check, since a stream packet may
   * arrive long after datagrams that were sealed later.
   */
  @Nullable Opened openStreamed(long nowNanos, byte[] packet, NodeId peer) {
    Genuine genuine = genuine(nowNanos, packet);
    if (genuine == null) {
      return null;
    }
    if (!genuine.opened().sender().equals(peer)) {
      drops.notAuthentic++;
      return null;
    }
    return genuine.opened();
  }

  private @Nullable Genuine genuine(long nowNanos, byte[] packet) {
    if (packet.length < HEADER_BYTES + TAG_BYTES
        || packet.length > MAX_PACKET_BYTES
        || packet[0] != MAGIC) {
      drops.notSealed++;
      return null;
    }
    ByteBuffer header = ByteBuffer.wrap(packet, 1, HEADER_BYTES - 1);
    int version = header.get() & 0xff;
    int newest = header.get() & 0xff;
    if (version < GREETING_VERSION || version > PAIR_KEY_VERSION || newest < PAIR_KEY_VERSION) {
      drops.incompatible++;
      return null;
    }
    byte[] id = new byte[NodeId.BYTES];
    byte[] senderBoot = new byte[BOOT_BYTES];
    header.get(id).get(senderBoot);
    NodeId sender = NodeId.of(id);
    long number = header.getLong();
    Genuine genuine;
    if (!pairs.isAvailable(nowNanos, sender)) {
      genuine = null;
    } else if (version == PAIR_KEY_VERSION) {
      genuine = authenticate(packet, sender, senderBoot, number);
    } else {
      genuine = new Genuine(new Opened(sender, true, Bytes.of(packet)), number, null);
    }
    drops.notAuthentic += genuine == null ? 1 : 0;
    return genuine;
  }

  Drops drops() {
    return drops;
  }

  private @Nullable Genuine authenticate(
      byte[] packet, NodeId sender, byte[] senderBoot, long number) {
    SenderSessions.Source source = sessions.find(sender, senderBoot);
    SecretKeySpec key = source == null ? pairs.from(sender, senderBoot) : source.key;
    byte[] content = key == null ? null : decrypted(packet, key, number);
    if (key == null || content == null) {
      return null;
    }
    if (source == null) {
      source = new SenderSessions.Source(sender, senderBoot, key);
      sessions.remember(source);
    }
    return new Genuine(new Opened(source.sender, false, Bytes.of(content)), number, source.window);
  }

  private byte @Nullable [] decrypted(byte[] packet, SecretKeySpec key, long number) {
    try {
      opening.init(Cipher.DECRYPT_MODE, key, nonce(number));
      opening.updateAAD(packet, 0, HEADER_BYTES);
      return opening.doFinal(packet, HEADER_BYTES, packet.length - HEADER_BYTES);
    } catch (AEADBadTagException e) {
      return null;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("AES-GCM refused to open", e);
    }
  }

  private static GCMParameterSpec nonce(long number) {
    return new GCMParameterSpec(
        TAG_BYTES * 8, ByteBuffer.allocate(12).putInt(0).putLong(number).array());
  }
}
