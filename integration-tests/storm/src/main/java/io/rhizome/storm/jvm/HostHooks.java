// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.jvm;

import static io.rhizome.storm.jvm.Hook.Kind.BEFORE;
import static io.rhizome.storm.jvm.Hook.Kind.CALL;
import static io.rhizome.storm.jvm.Hook.Kind.EVERY_CALL;

import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.time.Instant;
import java.util.Collections;
import java.util.Enumeration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Shows a process the clocks and sensors of its virtual host, and keeps it from the real one. */
@SuppressWarnings("DoNotCallSuggester") // Only rewritten code calls a hook.
public final class HostHooks {
  private static final String SYSTEM = "com/sun/management/OperatingSystemMXBean.";
  private static final long BOOTED_NANOS = TimeUnit.HOURS.toNanos(1);
  private static final long MEMORY_BYTES = 8L << 30;
  private static final double CPU_LOAD = 0.1;

  /** No real process has this id, because Linux stays below it. */
  private static final long PROCESS_ID = 1 << 22;

  private HostHooks() {}

  @Hook(kind = EVERY_CALL, of = "java/lang/System.nanoTime()J")
  public static long nanoTime() {
    return BOOTED_NANOS + Scheduler.nowNanos();
  }

  @Hook(kind = EVERY_CALL, of = "java/lang/System.currentTimeMillis()J")
  public static long currentTimeMillis() {
    return TimeUnit.NANOSECONDS.toMillis(Host.current().wallNanos());
  }

  @Hook(kind = CALL, of = "java/lang/System.getenv()Ljava/util/Map;")
  public static Map<String, String> environment() {
    return Host.current().environment();
  }

  /** The source of {@link Instant#now}. */
  @Hook(kind = EVERY_CALL, of = "jdk/internal/misc/VM.getNanoTimeAdjustment(J)J")
  public static long nanosSince(long epochSecond) {
    return Host.current().wallNanos() - TimeUnit.SECONDS.toNanos(epochSecond);
  }

  @Hook(
      kind = CALL,
      of = {SYSTEM + "getTotalMemorySize()J", SYSTEM + "getFreeMemorySize()J"})
  public static long memoryBytes(Object system) {
    return MEMORY_BYTES;
  }

  @Hook(kind = CALL, of = SYSTEM + "getCpuLoad()D")
  public static double cpuLoad(Object system) {
    return CPU_LOAD;
  }

  @Hook(
      kind = CALL,
      of = {
        "java/lang/management/ThreadMXBean.getCurrentThreadCpuTime()J",
        "com/sun/management/ThreadMXBean.getCurrentThreadCpuTime()J",
        "java/lang/management/RuntimeMXBean.getUptime()J",
        "java/lang/management/GarbageCollectorMXBean.getCollectionCount()J",
        "java/lang/management/GarbageCollectorMXBean.getCollectionTime()J"
      })
  public static long noEffort(Object bean) {
    return 0;
  }

  @Hook(kind = CALL, of = "java/lang/management/ThreadMXBean.getThreadCount()I")
  public static int threadCount(Object bean) {
    return 1;
  }

  /** A node writes its process id to a file, whose length decides where a write tears. */
  @Hook(kind = CALL, of = "java/lang/ProcessHandle.pid()J")
  public static long processId(Object process) {
    return PROCESS_ID;
  }

  @Hook(kind = BEFORE, of = "java/lang/ProcessBuilder.start()Ljava/lang/Process;")
  public static void refuseProgram(ProcessBuilder program) throws IOException {
    throw new IOException("a virtual host has no program " + program.command().getFirst());
  }

  @Hook(kind = CALL, of = "java/net/InetAddress.getLocalHost()Ljava/net/InetAddress;")
  public static InetAddress localHost() {
    return InetAddress.getLoopbackAddress();
  }

  @Hook(kind = CALL, of = "java/net/NetworkInterface.getNetworkInterfaces()Ljava/util/Enumeration;")
  public static Enumeration<NetworkInterface> interfaces() {
    return Collections.emptyEnumeration();
  }

  /** A virtual UDP channel must have a {@code DatagramSocket}, which then has nothing behind it. */
  @Hook(
      kind = Hook.Kind.BODY,
      of =
          "java/net/DatagramSocket.createDelegate(Ljava/net/SocketAddress;Ljava/lang/Class;)Ljava/net/DatagramSocket;")
  public static @Nullable Object noDatagramSocket() {
    return null;
  }

  /**
   * Every socket of the JDK is made here. The addresses of the world must reach no real network.
   */
  @Hook(
      kind = BEFORE,
      of = {
        "sun/nio/ch/Net.socket(Ljava/net/ProtocolFamily;Z)Ljava/io/FileDescriptor;",
        "sun/nio/ch/Net.serverSocket(Ljava/net/ProtocolFamily;)Ljava/io/FileDescriptor;"
      })
  public static void refuseRealSocket() throws SocketException {
    throw new SocketException("a virtual host has only the sockets of its SelectorProvider");
  }
}
