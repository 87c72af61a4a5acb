// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.wan;

import io.rhizome.it.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * A network namespace without a name, held by a file descriptor of this JVM. The kernel removes it
 * once the descriptor is closed and its last process and socket are gone. Thread-safe.
 */
final class NetworkNamespace implements AutoCloseable {
  private static final Duration SCRIPT_LIMIT = Duration.ofMinutes(1);
  private static final String CURRENT = "/proc/thread-self/ns/net";

  private final int descriptor;
  private final Path identity;
  private boolean closed;

  /** Opens a socket or a device. It must not start a thread, which would stay in the namespace. */
  interface Opener<T> {
    T open() throws IOException;
  }

  private NetworkNamespace(int descriptor) throws IOException {
    this.descriptor = descriptor;
    this.identity = Files.readSymbolicLink(Path.of(path()));
  }

  /** Creates a namespace that has only a loopback device, which is down. */
  static NetworkNamespace create() throws IOException {
    return new NetworkNamespace(
        andReturn(() -> {
          LinuxCalls.unshare(LinuxCalls.CLONE_NEWNET);
          return LinuxCalls.open(CURRENT, LinuxCalls.O_CLOEXEC);
        }));
  }

  /** Opens something in this namespace. Any thread can use the result. */
  synchronized <T> T open(Opener<T> opener) throws IOException {
    requireOpen();
    return andReturn(() -> {
      LinuxCalls.setns(descriptor, LinuxCalls.CLONE_NEWNET);
      return opener.open();
    });
  }

  /** Runs an action that changes this thread's namespace, and changes it back. */
  private static <T> T andReturn(Opener<T> action) throws IOException {
    int home = LinuxCalls.open(CURRENT, LinuxCalls.O_CLOEXEC);
    try {
      return action.open();
    } finally {
      LinuxCalls.setns(home, LinuxCalls.CLONE_NEWNET);
      LinuxCalls.close(home);
    }
  }

  /** Returns the path by which {@code ip} and {@code nsenter} find the namespace. */
  synchronized String path() {
    requireOpen();
    return "/proc/" + ProcessHandle.current().pid() + "/fd/" + descriptor;
  }

  private void requireOpen() {
    if (closed) {
      throw new IllegalStateException("the test bed is closed");
    }
  }

  /** Returns the words that run a command in this namespace. */
  List<String> wrap(List<String> command) {
    List<String> words = new ArrayList<>(List.of("nsenter", "--net=" + path()));
    words.addAll(command);
    return words;
  }

  /** Runs shell commands in this namespace. All must succeed. */
  void configure(String... lines) throws IOException, InterruptedException {
    String script = "PATH=$PATH:/usr/sbin:/sbin\n" + String.join("\n", lines);
    Command.run(Path.of("/"), SCRIPT_LIMIT, wrap(List.of("sh", "-ec", script))).orThrow();
  }

  private boolean contains(ProcessHandle process) {
    try {
      return Files.readSymbolicLink(Path.of("/proc/" + process.pid() + "/ns/net")).equals(identity);
    } catch (IOException e) {
      return false; // The process has ended.
    }
  }

  /** Kills this JVM's descendants in the namespace, and releases it. */
  @Override
  public synchronized void close() {
    if (!closed) {
      closed = true;
      ProcessHandle.current()
          .descendants()
          .filter(this::contains)
          .forEach(ProcessHandle::destroyForcibly);
      LinuxCalls.close(descriptor);
    }
  }
}
