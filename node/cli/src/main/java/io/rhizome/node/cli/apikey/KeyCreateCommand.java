// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.apikey;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.client.calls.NodeAddress;
import io.rhizome.gossip.Bytes;
import io.rhizome.node.cli.options.Expiry;
import io.rhizome.node.cli.output.EngineModels;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.QrText;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.keys.PublicKeys;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.access.ApiKey;
import io.rhizome.node.policy.access.ApiKey.AuthMethod;
import io.rhizome.node.policy.access.KeyText;
import io.rhizome.node.policy.access.Role;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.ModelHeld;
import io.rhizome.v1.NodeInfo;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome key create NAME}: creates an API key and prints it once. */
@Command(
    name = "create",
    description = "Create an API key and print it once. Policy stores only its hash.")
final class KeyCreateCommand implements Callable<Integer> {
  private static final String DEFAULT_TENANT = "default";

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Parameters(paramLabel = "NAME", description = "The key's name.")
  String name = "";

  @Option(
      names = "--tenant",
      paramLabel = "T",
      description = "The key's tenant (default: 'default', which is created if necessary).")
  @Nullable String tenant;

  @Option(
      names = "--role",
      paramLabel = "ROLE",
      description = "client (inference) or viewer (read-only) (default: client).")
  Role role = Role.CLIENT;

  @Option(
      names = "--origin",
      paramLabel = "REGION",
      description = "The origin region of the key's requests (default: the entry node's region).")
  String origin = "";

  @Option(
      names = "--expires",
      paramLabel = "AFTER",
      description = "Expires after this long, such as 12h or 30d (default: never).")
  @Nullable String expires;

  @Option(
      names = "--certificate",
      paramLabel = "FILE",
      description =
          "Authenticate with this TLS client certificate's key (gRPC) instead of a secret.")
  @Nullable Path certificate;

  @Option(
      names = "--qr",
      description =
          "Also print a QR code that opens the console's chat with this key, for a phone.")
  boolean qr;

  @Override
  public Integer call() throws IOException {
    if (qr && (certificate != null || role != Role.CLIENT || policy.json)) {
      throw new ConfigException(
          "--qr shows the secret of a client; leave out --certificate, --role and --json");
    }
    long end =
        expires == null ? ApiKey.NEVER : Instant.now().plus(Expiry.after(expires)).toEpochMilli();
    try (PolicyView view = policy.openExcerpt()) {
      if (qr && !view.httpUrl().startsWith("https:")) {
        throw new ConfigException(
            "a phone needs TLS, but the node's HTTP port is at '%s'; set its http.bind to auto, or ask another node with --node"
                .formatted(view.httpUrl()));
      }
      List<Change> changes = new ArrayList<>();
      ResourceKey owner = new ResourceKey("Tenant", tenant());
      if (view.find(owner).isEmpty()) {
        if (tenant != null) {
          throw new ConfigException(
              "no tenant '%s' in policy: declare it first with: `rhizome apply -f FILE` (kind: Tenant, name: %s, spec: {})"
                  .formatted(tenant, tenant));
        }
        changes.add(Change.put(owner, "{}", Change.ABSENT));
      }
      KeyText text = KeyText.generate(new SecureRandom());
      ApiKey key =
          certificate == null
              ? key(text, end, AuthMethod.SECRET, ApiKey.sha256(text.secret()))
              : key(
                  text,
                  end,
                  AuthMethod.CERTIFICATE,
                  Bytes.of(PublicKeys.idInCertificate(certificate).bytes()));
      changes.add(Change.put(key.key(), key.body(), Change.ABSENT));
      List<String> namesakes = idsOfKeysWithTheName(view);
      long version = view.propose(changes);
      print(text, version, view);
      if (!namesakes.isEmpty()) {
        spec.commandLine()
            .getErr()
            .printf(
                "warning: earlier keys are also called '%s', and stay valid: %s; delete one with `rhizome key rm ID`%n",
                name, String.join(", ", namesakes));
      }
      return 0;
    }
  }

  private List<String> idsOfKeysWithTheName(PolicyView view) {
    return view.snapshot().list(ApiKey.KIND).values().stream()
        .map(resource -> ApiKey.parse(resource.key().name(), resource.body()))
        .filter(key -> key.name().equals(name))
        .map(ApiKey::id)
        .toList();
  }

  private String tenant() {
    return tenant == null ? DEFAULT_TENANT : tenant;
  }

  private ApiKey key(KeyText text, long end, AuthMethod by, Bytes hash) {
    return new ApiKey(text.id(), name, tenant(), role, origin, end, by, hash);
  }

  private void print(KeyText text, long version, PolicyView view) {
    PrintWriter out = spec.commandLine().getOut();
    boolean secret = certificate == null;
    if (policy.json) {
      ObjectNode made = Json.MAPPER.createObjectNode().put("id", text.id());
      out.println(
          Json.document((secret ? made.put("key", text.text()) : made).put("version", version)));
      return;
    }
    if (!secret) {
      out.println(text.id());
      return;
    }
    out.println(text.text());
    PrintWriter err = spec.commandLine().getErr();
    err.println("save the key: it is not shown again. Its id, for `rhizome key rm`: " + text.id());
    if (qr) {
      // A browser sends nothing after the # to any server.
      String link = view.httpUrl() + "/#/sign-in?key=" + text.text();
      out.print(QrText.of(link));
      out.println(link);
      err.println(
          "scan it with the phone; its browser warns once of the certificate, unless it trusts ca.pem");
      return;
    }
    // Redirected standard error may end up in a log, so omit the secret.
    printExamples(Boolean.getBoolean("rhizome.terminal") ? text.text() : "KEY", view, err);
  }

  /** Prints how to use the key with the models that the mesh has. */
  private void printExamples(String key, PolicyView view, PrintWriter err) {
    List<NodeInfo> nodes = view.nodes();
    Optional<NodeAddress> node =
        nodes.stream().filter(NodeInfo::getSelf).findFirst().map(view::address);
    if (node.isEmpty()) {
      return;
    }
    err.println("example use:");
    String command = "  RHIZOME_API_KEY=%s rhizome %s --node %s";
    if (role == Role.VIEWER) {
      err.println(command.formatted(key, "node ls", node.get()));
      return;
    }
    List<ModelHeld> models = nodes.stream().flatMap(info -> info.getModelsList().stream()).toList();
    Optional<String> file =
        models.stream()
            .filter(held -> !EngineModels.includes(held))
            .map(ModelHeld::getName)
            .findFirst();
    String url =
        file.isEmpty() || models.stream().anyMatch(EngineModels::includes) ? view.httpUrl() : "";
    if (file.isPresent() || url.isEmpty()) {
      err.println(
          command.formatted(key, "infer " + file.orElse("MODEL") + " --input FILE", node.get()));
    }
    if (!url.isEmpty()) {
      err.println("  OPENAI_BASE_URL=%s/v1 OPENAI_API_KEY=%s".formatted(url, key));
    }
    if (url.startsWith("https:")) {
      err.println(
          "the client must trust ca.pem; a computer that runs `rhizome connect CODE`, with a code from `rhizome pair`, needs neither");
    }
  }
}
