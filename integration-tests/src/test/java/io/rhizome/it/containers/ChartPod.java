// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.containers;

import com.fasterxml.jackson.databind.JsonNode;
import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.model.AccessMode;
import com.github.dockerjava.api.model.Bind;
import com.github.dockerjava.api.model.Capability;
import com.github.dockerjava.api.model.ContainerNetwork;
import com.github.dockerjava.api.model.HealthCheck;
import com.github.dockerjava.api.model.Volume;
import io.rhizome.it.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.containers.startupcheck.OneShotStartupCheckStrategy;
import org.testcontainers.utility.DockerImageName;

/**
 * Runs a rendered pod in Docker, in place of a kubelet: its containers' commands, variables,
 * mounts, user and privileges, in one network namespace. Ignores resources. Needs root, to give the
 * volumes their group. Not thread-safe.
 */
final class ChartPod implements AutoCloseable {
  private static final Duration LIMIT = Duration.ofMinutes(4);
  private static final int GROUP_READ_WRITE = 0b110_000;
  private static final int GROUP_ENTER = 0b001_000;

  private final DockerClient docker = DockerClientFactory.instance().client();
  private final ChartRelease release;
  private final JsonNode spec;
  private final String name;
  private final Path claims;
  private final Path volumes;
  private final List<GenericContainer<?>> containers = new ArrayList<>();
  private final GenericContainer<?> sandbox;
  private final String address;

  /** An address on a network, with its DNS names. */
  record Attachment(Network network, String address, List<String> names) {}

  /**
   * Creates the pod's network namespace.
   *
   * @param owner the object that has the pod's template
   * @param claims the directory of the volumes that outlive the pod
   * @param attachments the first one has the pod's IP
   */
  ChartPod(
      ChartRelease release, JsonNode owner, String name, Path claims, List<Attachment> attachments)
      throws IOException {
    this.release = release;
    this.spec = owner.at("/spec/template/spec");
    this.name = name;
    this.claims = claims;
    this.volumes = Files.createTempDirectory("rhizome-pod-");
    Attachment own = attachments.get(0);
    this.address = own.address();
    sandbox =
        create(spec.at("/containers/0"), List.of("sleep", "infinity"))
            .withNetwork(own.network())
            .withNetworkAliases(own.names().toArray(String[]::new))
            .withCreateContainerCmdModifier(command -> {
              command.withIpv4Address(address);
              // Docker would pass unknown names on to the machine's name server.
              Objects.requireNonNull(command.getHostConfig()).withDns("127.0.0.1");
            });
    sandbox.start();
    attachments.stream().skip(1).forEach(this::attach);
  }

  /** Connects the pod to a further network. */
  void attach(Attachment to) {
    docker
        .connectToNetworkCmd()
        .withContainerId(sandbox.getContainerId())
        .withNetworkId(to.network().getId())
        .withContainerNetwork(
            new ContainerNetwork()
                .withAliases(to.names())
                .withIpamConfig(new ContainerNetwork.Ipam().withIpv4Address(to.address())))
        .exec();
  }

  /** Undoes {@link #attach}. */
  void detach(Network network) {
    docker
        .disconnectFromNetworkCmd()
        .withContainerId(sandbox.getContainerId())
        .withNetworkId(network.getId())
        .exec();
  }

  String address() {
    return address;
  }

  /** Returns the rendered main container. */
  JsonNode container() {
    return spec.at("/containers/0");
  }

  /** Runs the init container to its end, and starts the main container. */
  void start() throws IOException {
    mountVolumes();
    runToEnd(spec.at("/initContainers/0"));
    inPod(container()).start();
  }

  /** Runs the main container to its end, as for a Job. */
  void complete() throws IOException {
    mountVolumes();
    runToEnd(container());
  }

  private void runToEnd(JsonNode container) {
    inPod(container)
        .withStartupCheckStrategy(new OneShotStartupCheckStrategy().withTimeout(LIMIT))
        .start();
  }

  /** Runs the main container's preStop hook. */
  void preStop() throws IOException, InterruptedException {
    var result = main().execInContainer(texts(container().at("/lifecycle/preStop/exec/command")));
    if (result.getExitCode() != 0) {
      throw new IllegalStateException("preStop of " + name + ": " + result);
    }
  }

  /** Sends SIGTERM, and SIGKILL after the grace period. Returns the exit status. */
  long terminate() {
    String id = main().getContainerId();
    docker
        .stopContainerCmd(id)
        .withTimeout(spec.path("terminationGracePeriodSeconds").asInt())
        .exec();
    return Objects.requireNonNull(
        docker.inspectContainerCmd(id).exec().getState().getExitCodeLong());
  }

  private GenericContainer<?> main() {
    return containers.get(containers.size() - 1);
  }

  /** Returns the output of all containers. */
  String log() {
    StringBuilder log = new StringBuilder("--- " + name + "\n");
    containers.forEach(container -> log.append(container.getLogs()));
    return log.toString();
  }

  private GenericContainer<?> inPod(JsonNode container) {
    Map<String, String> fields = Map.of("metadata.name", name, "status.podIP", address);
    Map<String, String> env = new LinkedHashMap<>();
    for (JsonNode variable : container.path("env")) {
      String field = variable.at("/valueFrom/fieldRef/fieldPath").asText();
      env.put(
          variable.path("name").asText(),
          field.isEmpty() ? expand(variable.path("value").asText(), env) : fields.get(field));
    }
    List<String> words =
        Stream.of(container.path("command"), container.path("args"))
            .flatMap(list -> Stream.of(texts(list)))
            .map(word -> expand(word, env))
            .toList();
    List<Bind> binds = new ArrayList<>();
    for (JsonNode mount : container.path("volumeMounts")) {
      String volume = mount.path("name").asText();
      Path parent = Files.exists(volumes.resolve(volume)) ? volumes : claims;
      binds.add(
          new Bind(
              parent.resolve(volume).toString(),
              new Volume(mount.path("mountPath").asText()),
              mount.path("readOnly").asBoolean() ? AccessMode.ro : AccessMode.rw));
    }
    return create(container, words)
        .withEnv(env)
        .withNetworkMode("container:" + sandbox.getContainerId())
        .withCreateContainerCmdModifier(
            command -> Objects.requireNonNull(command.getHostConfig()).withBinds(binds));
  }

  private GenericContainer<?> create(JsonNode container, List<String> words) {
    JsonNode pod = spec.path("securityContext");
    JsonNode own = container.path("securityContext");
    GenericContainer<?> created =
        new GenericContainer<>(DockerImageName.parse(container.path("image").asText()))
            .withImagePullPolicy(wanted -> false)
            .withCreateContainerCmdModifier(command -> {
              command
                  .withEntrypoint(words.get(0))
                  .withCmd(words.subList(1, words.size()))
                  .withUser(pod.path("runAsUser") + ":" + pod.path("runAsGroup"))
                  .withHealthcheck(new HealthCheck().withTest(List.of("NONE")));
              Objects.requireNonNull(command.getHostConfig())
                  .withReadonlyRootfs(own.path("readOnlyRootFilesystem").asBoolean())
                  .withCapDrop(Capability.valueOf(own.at("/capabilities/drop/0").asText()))
                  .withSecurityOpts(
                      List.of(
                          "no-new-privileges="
                              + !own.path("allowPrivilegeEscalation").asBoolean(true)));
            });
    containers.add(created);
    return created;
  }

  private void mountVolumes() throws IOException {
    for (JsonNode volume : spec.path("volumes")) {
      Path directory = Files.createDirectory(volumes.resolve(volume.path("name").asText()));
      for (Map.Entry<String, String> file : filesOf(volume).entrySet()) {
        Path written = Files.writeString(directory.resolve(file.getKey()), file.getValue());
        Files.setAttribute(written, "unix:mode", volume.at("/secret/defaultMode").asInt(0644));
      }
    }
    for (JsonNode claim : release.object("StatefulSet").at("/spec/volumeClaimTemplates")) {
      Files.createDirectories(claims.resolve(claim.at("/metadata/name").asText() + "/lost+found"));
    }
    giveToGroup(volumes);
    giveToGroup(claims);
  }

  private Map<String, String> filesOf(JsonNode volume) {
    if (volume.has("secret")) {
      return release.files("Secret", volume.at("/secret/secretName").asText()).orElseThrow();
    }
    if (volume.has("configMap")) {
      var files = release.files("ConfigMap", volume.at("/configMap/name").asText());
      return volume.at("/configMap/optional").asBoolean()
          ? files.orElse(Map.of())
          : files.orElseThrow();
    }
    return Map.of();
  }

  /** Applies {@code fsGroup} to every file, as some storage drivers do at each mount. */
  private void giveToGroup(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.toList()) {
        int added = GROUP_READ_WRITE | (Files.isDirectory(file) ? GROUP_ENTER : 0);
        Files.setAttribute(file, "unix:gid", spec.at("/securityContext/fsGroup").asInt());
        Files.setAttribute(file, "unix:mode", (int) Files.getAttribute(file, "unix:mode") | added);
      }
    }
  }

  private static String expand(String text, Map<String, String> env) {
    String expanded = text;
    for (Map.Entry<String, String> variable : env.entrySet()) {
      expanded = expanded.replace("$(" + variable.getKey() + ")", variable.getValue());
    }
    return expanded;
  }

  private static String[] texts(JsonNode list) {
    return list.valueStream().map(JsonNode::asText).toArray(String[]::new);
  }

  @Override
  public void close() {
    for (int i = containers.size() - 1; i >= 0; i--) {
      containers.get(i).stop();
    }
    Directories.delete(volumes);
  }
}
