// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.wan;

import com.sun.jna.LastErrorException;
import com.sun.jna.Native;
import com.sun.jna.Platform;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * The system calls that Java lacks, for 64-bit Linux. They are mapped directly, because the relay
 * makes several for each packet.
 */
final class LinuxCalls {
  static final int CLONE_NEWNET = 0x4000_0000;
  static final int O_CLOEXEC = 0x8_0000;
  static final int O_NONBLOCK = 0x800;
  static final String TUN = "/dev/net/tun";

  private static final int O_RDWR = 2;
  private static final long TUNSETIFF = 0x4004_54caL;
  private static final int IFREQ_BYTES = 40;
  private static final int IFREQ_FLAGS = 16;
  private static final byte IFF_TUN = 1;
  private static final byte IFF_NO_PI_HIGH = 0x10;

  static {
    Native.register(Platform.C_LIBRARY_NAME);
  }

  private LinuxCalls() {}

  /** Creates a TUN device in this thread's namespace. Closing the descriptor removes it. */
  static int openTun(String name) {
    int device = open(TUN, O_RDWR | O_NONBLOCK | O_CLOEXEC);
    byte[] request = Arrays.copyOf(name.getBytes(StandardCharsets.US_ASCII), IFREQ_BYTES);
    request[IFREQ_FLAGS] = IFF_TUN;
    request[IFREQ_FLAGS + 1] = IFF_NO_PI_HIGH;
    try {
      ioctl(device, TUNSETIFF, request);
      return device;
    } catch (LastErrorException e) {
      close(device);
      throw e;
    }
  }

  static native int open(String path, int flags) throws LastErrorException;

  static native void close(int descriptor);

  static native void unshare(int flags) throws LastErrorException;

  static native void setns(int descriptor, int type) throws LastErrorException;

  private static native void ioctl(int device, long request, byte[] argument)
      throws LastErrorException;

  /** Each descriptor takes two elements: its number, and the asked and returned events. */
  static native void ppoll(int[] descriptors, long count, long[] secondsAndNanos, long signals);

  static native long read(int descriptor, byte[] bytes, long size);

  static native void write(int descriptor, byte[] bytes, long size);

  /** Changes the priority of the calling thread only. */
  static native void nice(int increment);
}
