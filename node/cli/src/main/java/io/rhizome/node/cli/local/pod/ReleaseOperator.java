// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.pod;

import io.grpc.StatusRuntimeException;
import io.rhizome.gossip.Endpoint;
import io.rhizome.node.cli.access.TokenCommand;
import io.rhizome.node.cli.local.setup.NestedCommand;
import io.rhizome.node.cli.local.setup.NewMeshFiles;
import io.rhizome.node.cli.output.ErrorText;
import io.rhizome.node.cli.policy.ApplyCommand;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.Renewers;
import io.rhizome.store.DurableFiles;
import io.rhizome.text.ConfigException;
import io.rhizome.text.TextFiles;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

/**
 * Acts as the operator of a founding release, through its Service. Works on private copies of the
 * keys, because a mounted Secret is readable by the pod's group. Closing deletes the copies.
 */
final class ReleaseOperator implements AutoCloseable {
  private static final List<String> KEYS =
      List.of(NewMeshFiles.OPERATOR_KEY, MeshAuthority.KEY_FILE);
  private static final Duration PAUSE = Duration.ofSeconds(2);

  /** At least ten minutes of tries, enough for the first pod to pull its image. */
  private static final int MAX_TRIES = 300;

  private final Path copies;
  private final Endpoint service;
  private final PrintWriter err;
  private final MeshAuthority authority;

  /** Holds the options that policy commands share, which work only as part of a command. */
  private static final class PolicyReader {
    @Mixin PolicyOption policy = new PolicyOption();
  }

  private ReleaseOperator(Path copies, Endpoint service, PrintWriter err) throws IOException {
    this.copies = copies;
    this.service = service;
    this.err = err;
    this.authority = MeshAuthority.loadOrCreate(copies);
  }

  static ReleaseOperator open(Path keys, Endpoint service, CommandLine command) throws IOException {
    for (String key : KEYS) {
      if (!Files.exists(keys.resolve(key))) {
        throw new ConfigException(
            keys.resolve(key) + ": no such file; add it to the Secret, or join with a token");
      }
    }
    Path copies = Files.createTempDirectory("rhizome-operator-");
    for (String key : KEYS) {
      DurableFiles.replacePrivate(copies.resolve(key), TextFiles.read(keys.resolve(key)));
    }
    return new ReleaseOperator(copies, service, command.getErr());
  }

  Identity identity() throws IOException {
    return Identity.load(copies.resolve(NewMeshFiles.OPERATOR_KEY));
  }

  /** Returns the CA as the Secret has it. Even a bare key verifies the Service. */
  MeshAuthority authority() {
    return authority;
  }

  /** Waits for the mesh, and returns {@link PolicyView#authorityChain}. */
  String fetchChain() throws IOException, InterruptedException {
    awaitMesh();
    try (PolicyView view = openPolicy()) {
      return view.authorityChain();
    }
  }

  /** Returns the choice of renewers among the mesh's nodes; empty if no mesh answers now. */
  Optional<Renewers> findRenewers() {
    try (PolicyView view = openPolicy()) {
      return view.snapshot().version() > 0 ? Optional.of(view.renewers()) : Optional.empty();
    } catch (IOException | StatusRuntimeException e) {
      return Optional.empty();
    }
  }

  private PolicyView openPolicy() throws IOException {
    PolicyReader reader = new PolicyReader();
    new CommandLine(reader).setErr(err).parseArgs(arguments().toArray(String[]::new));
    return reader.policy.openExcerpt();
  }

  /** Returns why no founded mesh answers at the Service; empty if one does. */
  Optional<String> whyNoMesh() {
    try (PolicyView view = openPolicy()) {
      return view.snapshot().version() > 0
          ? Optional.empty()
          : Optional.of("its policy is being founded");
    } catch (IOException | StatusRuntimeException e) {
      return Optional.of(ErrorText.of(e));
    }
  }

  /** Blocks until a founded mesh answers at the Service. */
  void awaitMesh() throws IOException, InterruptedException {
    String last = "";
    for (int tries = 0; tries < MAX_TRIES; tries++) {
      Optional<String> reason = whyNoMesh();
      if (reason.isEmpty()) {
        return;
      }
      if (!reason.get().equals(last)) {
        last = reason.get();
        err.println("waiting for the mesh at " + service + ": " + last);
      }
      Thread.sleep(PAUSE.toMillis());
    }
    throw new IOException(
        "no mesh answers at %s: %s; read the logs of the other pods".formatted(service, last));
  }

  /** Returns a new token for one node with these labels. */
  String createToken(Map<String, String> labels) throws Exception {
    List<String> arguments = arguments("create", "--expires=10m");
    labels.forEach((label, value) -> arguments.add("--label=" + label + "=" + value));
    return NestedCommand.run(new TokenCommand(), arguments, err).strip();
  }

  /** Applies the documents, and returns their effects as text. */
  String apply(Path file) throws Exception {
    return NestedCommand.run(new ApplyCommand(), arguments("--file=" + file), err);
  }

  private List<String> arguments(String... first) {
    List<String> arguments = new ArrayList<>(List.of(first));
    arguments.add("--node=" + service);
    arguments.add("--operator-key=" + copies.resolve(NewMeshFiles.OPERATOR_KEY));
    return arguments;
  }

  @Override
  public void close() throws IOException {
    try (Stream<Path> files = Files.list(copies)) {
      for (Path file : files.toList()) {
        Files.delete(file);
      }
    }
    Files.delete(copies);
  }
}
