// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.access;

import com.sun.jna.Function;
import com.sun.jna.NativeLibrary;
import com.sun.jna.NativeLong;
import io.netty.channel.epoll.Epoll;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Asks Linux who owns a TCP socket, by {@code sock_diag(7)}. That is one lookup in a hash table,
 * while a reading of {@code /proc/net/tcp} walks the whole table and takes milliseconds.
 * Thread-safe and non-blocking.
 */
final class SocketOwners {
  /** The owner of a socket that its program has closed. The kernel reports it as root's. */
  static final long CLOSED = -1;

  private static final int AF_INET = 2;
  private static final int AF_INET6 = 10;
  private static final int AF_NETLINK = 16;
  private static final int SOCK_DGRAM_CLOEXEC = 0x80002;
  private static final int NETLINK_SOCK_DIAG = 4;
  private static final int MSG_DONTWAIT = 0x40;
  private static final short SOCK_DIAG_BY_FAMILY = 20;
  private static final short NLM_F_REQUEST = 1;
  private static final byte IPPROTO_TCP = 6;
  private static final byte TCP_LISTEN = 10;

  /** The sizes of an {@code nlmsghdr} with an {@code inet_diag_req_v2}, and with a reply. */
  private static final int REQUEST_BYTES = 72;

  private static final int REPLY_BYTES = 88;

  private static final int TYPE_OFFSET = 4;
  private static final int STATE_OFFSET = 17;
  private static final int USER_OFFSET = 80;
  private static final int INODE_OFFSET = 84;

  /** Null on other systems, and if native libraries cannot be loaded. */
  private static final @Nullable Libc LIBC = load();

  private record Libc(Function socket, Function send, Function recv, Function close, long user) {}

  private SocketOwners() {}

  private static @Nullable Libc load() {
    if (!Epoll.isAvailable()) {
      return null;
    }
    try {
      NativeLibrary c = NativeLibrary.getProcess();
      return new Libc(
          c.getFunction("socket"),
          c.getFunction("send"),
          c.getFunction("recv"),
          c.getFunction("close"),
          Integer.toUnsignedLong(c.getFunction("geteuid").invokeInt(new Object[0])));
    } catch (LinkageError e) {
      LoggerFactory.getLogger(SocketOwners.class)
          .warn("the accounts of callers on loopback cannot be told apart: {}", e.toString());
      return null;
    }
  }

  /** Returns the user id of this process; empty if {@link #find} cannot work. */
  static OptionalLong ownUser() {
    return LIBC == null ? OptionalLong.empty() : OptionalLong.of(LIBC.user());
  }

  /** Returns the user id of the socket with these addresses, or {@link #CLOSED}; empty if none. */
  static OptionalLong find(InetSocketAddress local, InetSocketAddress remote) {
    byte[] bytes = new byte[REPLY_BYTES];
    if (LIBC == null || exchange(LIBC, request(local, remote), bytes) < REPLY_BYTES) {
      return OptionalLong.empty();
    }
    ByteBuffer reply = ByteBuffer.wrap(bytes).order(ByteOrder.nativeOrder());
    // Without such a connection, the kernel answers with an error or with a listener of that port.
    if (reply.getShort(TYPE_OFFSET) != SOCK_DIAG_BY_FAMILY
        || reply.get(STATE_OFFSET) == TCP_LISTEN) {
      return OptionalLong.empty();
    }
    return OptionalLong.of(
        reply.getInt(INODE_OFFSET) == 0
            ? CLOSED
            : Integer.toUnsignedLong(reply.getInt(USER_OFFSET)));
  }

  private static byte[] request(InetSocketAddress local, InetSocketAddress remote) {
    byte[] from = local.getAddress().getAddress();
    int anyState = -1;
    long noCookie = -1;
    return ByteBuffer.allocate(REQUEST_BYTES)
        .order(ByteOrder.nativeOrder())
        .putInt(REQUEST_BYTES)
        .putShort(SOCK_DIAG_BY_FAMILY)
        .putShort(NLM_F_REQUEST)
        .putLong(0) // The sequence number and the sender.
        .put((byte) (from.length == 4 ? AF_INET : AF_INET6))
        .put(IPPROTO_TCP)
        .putShort((short) 0) // No further attributes.
        .putInt(anyState)
        .order(ByteOrder.BIG_ENDIAN)
        .putShort((short) local.getPort())
        .putShort((short) remote.getPort())
        .put(Arrays.copyOf(from, 16))
        .put(Arrays.copyOf(remote.getAddress().getAddress(), 16))
        .putInt(0) // Any interface.
        .putLong(noCookie)
        .array();
  }

  /** Returns the length of the reply, or -1. The kernel has answered when {@code send} returns. */
  private static int exchange(Libc c, byte[] request, byte[] reply) {
    int socket =
        c.socket().invokeInt(new Object[] {AF_NETLINK, SOCK_DGRAM_CLOEXEC, NETLINK_SOCK_DIAG});
    if (socket < 0) {
      return -1;
    }
    try {
      c.send().invokeInt(new Object[] {socket, request, new NativeLong(request.length), 0});
      return c.recv()
          .invokeInt(new Object[] {socket, reply, new NativeLong(reply.length), MSG_DONTWAIT});
    } finally {
      c.close().invokeInt(new Object[] {socket});
    }
  }
}
