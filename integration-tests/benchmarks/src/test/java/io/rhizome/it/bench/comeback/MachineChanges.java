// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.comeback;

import io.rhizome.it.Command;
import io.rhizome.it.WallClock;
import io.rhizome.it.bench.comeback.Comeback.Stopped;
import io.rhizome.it.wan.WanNode;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/** The cases in which a clock or a disk changes while a node is off. */
final class MachineChanges {
  private static final Pattern PRINTED_COMMAND = Pattern.compile("`rhizome ([^`]+)`");
  private static final Duration THREE_YEARS = Duration.ofDays(3 * 365 + 1);

  /** The damages of a file's bytes. Null stands for a file that is missing. */
  private static final List<Function<byte[], byte @Nullable []>> DAMAGES =
      List.of(
          whole -> null,
          whole -> new byte[0],
          whole -> new byte[whole.length],
          whole -> Arrays.copyOf(whole, Math.min(whole.length / 2, 500)));

  private MachineChanges() {}

  static void clockIn1970(FiveNodes mesh, Comeback comeback)
      throws IOException, InterruptedException {
    WanNode node = mesh.node(FiveNodes.REMOTE);
    Stopped stopped = comeback.stop(node);
    mesh.setClock(node, WallClock.offsetTo1970());
    comeback.start(stopped);
    comeback.expectProblem(node, "clock-wrong");
    mesh.setClock(node, Duration.ZERO);
  }

  static void threeYearsLater(FiveNodes mesh, Comeback comeback)
      throws IOException, InterruptedException {
    WanNode node = mesh.node(FiveNodes.REMOTE);
    Stopped stopped = comeback.stop(node);
    String peersModel = comeback.pushToPeer(stopped);
    List<WanNode> others = mesh.members().stream().filter(other -> !other.equals(node)).toList();
    others.forEach(other -> other.process().kill());
    for (WanNode each : mesh.members()) {
      mesh.setClock(each, THREE_YEARS);
    }
    comeback.start(stopped, peersModel, others);
    Instant then = Instant.now().plus(THREE_YEARS);
    comeback.expect(
        "the certificate of " + node.name() + " is valid",
        () -> {
          X509Certificate shown = certificateOf(node);
          return shown.getNotBefore().toInstant().isBefore(then)
              && shown.getNotAfter().toInstant().isAfter(then);
        });
    for (WanNode each : mesh.members()) {
      mesh.setClock(each, Duration.ZERO);
    }
  }

  private static X509Certificate certificateOf(WanNode node) throws IOException {
    Socket plain = node.host().connect("127.0.0.1", WanNode.HTTP_PORT);
    try (SSLSocket tls =
        (SSLSocket)
            node.http()
                .sslContext()
                .getSocketFactory()
                .createSocket(plain, null, plain.getLocalPort(), true)) {
      return (X509Certificate) tls.getSession().getPeerCertificates()[0];
    }
  }

  static void fullDisk(FiveNodes mesh, Comeback comeback) throws IOException, InterruptedException {
    WanNode node = mesh.node(FiveNodes.REMOTE);
    Stopped stopped = comeback.stop(node);
    mesh.disk.fill();
    comeback.start(stopped);
    Path manifests = node.process().directory().resolve("models/manifests");
    long before = count(manifests);
    Matcher printed = PRINTED_COMMAND.matcher(comeback.expectProblem(node, "disk-full"));
    while (printed.find()) {
      mesh.disk.fill();
      Command remedy =
          node.tryToOperate(printed.group(1).replace("MODEL", stopped.model()).split(" ", -1));
      if (remedy.exit() != 0) {
        comeback.fail("a printed remedy fails: " + remedy);
      }
    }
    if (count(manifests) >= before) {
      comeback.fail("the printed remedy has deleted no model");
    }
    mesh.disk.free();
    comeback.expectNoProblem(node, "disk-full");
    mesh.awaitVoters();
  }

  private static long count(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.count();
    }
  }

  static void readOnlyDisk(FiveNodes mesh, Comeback comeback)
      throws IOException, InterruptedException {
    WanNode node = mesh.node(FiveNodes.REMOTE);
    Stopped stopped = comeback.stop(node);
    mesh.disk.remount("ro");
    comeback.start(stopped);
    comeback.expectProblem(node, "disk-full");
    if (node.tryToOperateInProcess(comeback.push("unkept")).exit() == 0) {
      comeback.fail("a push to the read-only disk is acknowledged");
    }
    mesh.disk.remount("rw");
    comeback.expectNoProblem(node, "disk-full");
    comeback.expect(
        "a push succeeds again",
        () -> node.tryToOperateInProcess(comeback.push("kept")).exit() == 0);
    mesh.awaitVoters();
  }

  static void damagedFiles(FiveNodes mesh, Comeback comeback)
      throws IOException, InterruptedException {
    WanNode node = mesh.node(FiveNodes.REMOTE);
    WanNode holder = mesh.other(List.of(node));
    for (int i = 0; i < DAMAGES.size(); i++) {
      // Only a peer can replace a model's files.
      Stopped stopped =
          comeback.stop(node, model -> FiveNodes.operate(holder, "model", "load", model));
      for (Path file : filesToDamage(node.process().directory(), i % 2 == 0)) {
        byte[] damaged = DAMAGES.get(i).apply(Files.readAllBytes(file));
        if (damaged == null) {
          Files.delete(file);
        } else {
          Files.write(file, damaged);
        }
      }
      comeback.start(stopped);
      mesh.awaitVoters();
    }
    // The models of earlier rows had no second copy.
    FiveNodes.operate(node, "model", "gc");
  }

  /** Lists all files but the node's key and one copy of each state file. */
  private static List<Path> filesToDamage(Path directory, boolean plainCopies) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files
          .filter(file ->
              Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS) && !file.endsWith("node.key"))
          .filter(file ->
              plainCopies
                  ? !file.toString().endsWith(".checked")
                  : !Files.exists(file.resolveSibling("." + file.getFileName() + ".checked")))
          .toList();
    }
  }
}
