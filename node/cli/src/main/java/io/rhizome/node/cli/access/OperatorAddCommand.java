// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.cli.policy.CommittedLine;
import io.rhizome.node.cli.policy.PolicyNames;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Pem;
import io.rhizome.node.keys.PublicKeys;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.EntryBody;
import io.rhizome.text.ConfigException;
import io.rhizome.text.TextFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PublicKey;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome operator add}: enrolls a further operator key. */
@Command(
    name = "add",
    description = {
      "Add an operator, who can do all that you can. Creates its key unless the file exists.",
      "To replace your own key, use `operator replace`."
    })
final class OperatorAddCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Parameters(paramLabel = "NAME", description = "The operator's name, as audit shows it.")
  String name = "";

  @Option(
      names = "--key",
      paramLabel = "FILE",
      description = "The new operator's key (default: NAME.key next to your key).")
  @Nullable Path keyFile;

  @Option(
      names = "--public-key",
      paramLabel = "FILE",
      description =
          "The PEM public key of an EC P-256 key that its owner keeps, in place of --key.")
  @Nullable Path publicKeyFile;

  @Override
  public Integer call() throws IOException {
    if (keyFile != null && publicKeyFile != null) {
      throw new ConfigException("pass either --key or --public-key, not both");
    }
    try (PolicyView view = policy.openExcerpt()) {
      Identity own = policy.node.operator.load();
      // Checks the name before it becomes part of a path.
      body(own.publicKey());
      Path file =
          keyFile == null ? policy.node.operator.file().resolveSibling(name + ".key") : keyFile;
      boolean creates = publicKeyFile == null && !Files.exists(file);
      Optional<ResourceKey> namesake =
          new PolicyNames(view)
              .find(EnrollmentKind.OPERATOR.text(), name)
              .filter(key -> view.find(key).isPresent());
      if (namesake.isPresent()) {
        throw new ConfigException(
            "there is an operator '%s' already; choose another name".formatted(name));
      }
      PublicKey key =
          publicKeyFile == null ? Identity.loadOrCreate(file).publicKey() : read(publicKeyFile);
      NodeId id = NodeId.ofPublicKey(key.getEncoded());
      requireUnused(view, id);
      if (creates) {
        spec.commandLine()
            .getErr()
            .println("wrote " + file + ": keep it secret, and pass it as --operator-key");
      }
      ResourceKey entry = EnrollmentKind.OPERATOR.key(id);
      long version = view.propose(List.of(Change.put(entry, body(key), Change.ABSENT)));
      CommittedLine.print(
          entry, "Operator/" + name, "added", version, policy.json, spec.commandLine().getOut());
      return 0;
    }
  }

  private String body(PublicKey key) {
    try {
      return EntryBody.of(
          new Roster.Entry(name, NodeId.ofPublicKey(key.getEncoded()), key, new TreeMap<>()));
    } catch (IllegalArgumentException e) {
      throw new ConfigException(String.valueOf(e.getMessage()), e);
    }
  }

  private static void requireUnused(PolicyView view, NodeId id) {
    for (EnrollmentKind kind :
        List.of(EnrollmentKind.OPERATOR, EnrollmentKind.NODE, EnrollmentKind.REVOKED)) {
      if (view.find(kind.key(id)).isPresent()) {
        throw new ConfigException(
            "that key belongs to %s; name a new file with --key"
                .formatted(new PolicyNames(view).text(kind.key(id))));
      }
    }
  }

  private static PublicKey read(Path file) throws IOException {
    String refusal =
        "--public-key: %s is not an EC P-256 public key in PEM form; `openssl pkey -in KEY -pubout` writes one"
            .formatted(file);
    try {
      byte[] der =
          Pem.find("PUBLIC KEY", TextFiles.read(file))
              .orElseThrow(() -> new ConfigException(refusal));
      return PublicKeys.parse(Base64.getEncoder().encodeToString(der));
    } catch (IllegalArgumentException e) {
      throw new ConfigException(refusal, e);
    }
  }
}
