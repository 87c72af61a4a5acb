// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.publish;

import io.rhizome.node.base.outbound.Authorities;
import io.rhizome.node.base.outbound.OutboundHttp;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.cli.local.convert.Original;
import io.rhizome.node.cli.model.ModelLoad;
import io.rhizome.node.cli.output.ProgressBar;
import io.rhizome.node.manifest.OnnxFile;
import io.rhizome.node.models.hub.Checksum;
import io.rhizome.node.models.hub.HubClient;
import io.rhizome.node.models.hub.HubFile;
import io.rhizome.node.models.hub.HubReference;
import io.rhizome.node.models.hub.HubSnapshot;
import io.rhizome.node.models.hub.Progress;
import io.rhizome.node.models.importing.GgufFile;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.store.FileTrees;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.LoadModelRequest;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URI;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome model pull}: fetches a model from outside the mesh and publishes it. */
@Command(
    name = "pull",
    description = {
      "Download a model from Hugging Face or a web server, convert it if necessary, and push it.",
      "A name such as llama3.2:3b goes into the node's Ollama, from a peer or else from its registry.",
      "Uses HF_TOKEN or the token of hf auth login, HF_ENDPOINT, HTTPS_PROXY and NO_PROXY."
    })
public final class ModelPullCommand implements Callable<Integer> {
  private static final String HUB_SCHEME = "hf://";

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin ModelImporter importer = new ModelImporter();

  @Parameters(
      paramLabel = "SOURCE",
      description =
          "hf://OWNER/NAME, hf://OWNER/NAME@REVISION, the https:// address of a file, or Ollama's name of a model.")
  String source = "";

  @Option(names = "--name", description = "The model's name (default: that of the source).")
  String name = "";

  @Option(
      names = "--file",
      paramLabel = "PATH",
      description =
          "The model's file in the repository (default: full-precision ONNX, or else the weights).")
  String file = "";

  @Option(
      names = "--sha256",
      paramLabel = "HEX",
      description = "The SHA-256 of the file at an https:// address.")
  String sha256 = "";

  @Option(
      names = "--source-ca",
      paramLabel = "FILE",
      description =
          "The PEM certificates that verify the hub or web server (default: those that this machine trusts).")
  @Nullable Path sourceCa;

  @Option(
      names = "--downloads",
      paramLabel = "DIR",
      defaultValue =
          "${env:XDG_CACHE_HOME:-${env:HOME:-${sys:user.home}}/.cache}/rhizome/downloads",
      description =
          "Directory for downloads until they are pushed, so that an interrupted pull can "
              + "resume.")
  Path downloads = Path.of("");

  @Override
  public Integer call() throws Exception {
    if (!source.contains("://")) {
      if (importer.publisher.dryRun) {
        throw new ConfigException("--dry-run is not for Ollama's models; leave it out");
      }
      return pullIntoOllama();
    }
    importer.publisher.conversion.validate();
    HubClient hub =
        HubClient.of(
            System.getenv(),
            Authorities.readCa("--source-ca", sourceCa),
            new OutboundHttp(System.getenv(), NodeRuntime.system()),
            InstantSource.system(),
            Thread::sleep,
            err()::println);
    Path folder;
    Path model;
    String sourceName;
    if (source.startsWith(HUB_SCHEME)) {
      HubReference reference = HubReference.parse(source);
      HubSnapshot snapshot = hub.list(reference);
      sourceName = reference.shortName();
      folder = downloads.resolve(snapshot.repository().replace('/', '_') + "@" + snapshot.commit());
      model = fetch(hub, snapshot, folder);
    } else {
      URI address = URI.create(source);
      if (address.getScheme() != null && !address.getScheme().matches("(?i)https?")) {
        throw new ConfigException(
            "%s:// is not read; copy the model to this machine with that store's own tool, and run `rhizome model push`"
                .formatted(address.getScheme()));
      }
      sourceName = Path.of(address.getPath()).getFileName().toString().replaceFirst("\\.\\w+$", "");
      folder = downloads.resolve(checksum().hex());
      model = hub.fetch(address, checksum(), folder, bar());
    }
    int status = importer.publish(model, name, sourceName, spec);
    if (status == 0) {
      FileTrees.delete(folder);
    }
    return status;
  }

  private int pullIntoOllama() throws Exception {
    for (String option :
        List.of(
            "--name",
            "--file",
            "--sha256",
            "--input",
            "--output",
            "--param",
            "--samples",
            "--precision")) {
      if (spec.commandLine().getParseResult().hasMatchedOption(option)) {
        throw new ConfigException(
            "'%s' is taken for a model of Ollama, which needs no %s; for a model on Hugging Face, write hf://OWNER/NAME"
                .formatted(source, option));
      }
    }
    LoadModelRequest request = LoadModelRequest.newBuilder().setName(source).setPull(true).build();
    return new ModelLoad(spec, request, false).runOn(importer.publisher.target);
  }

  /** Downloads the model file, its other parts or external weights, and its task files. */
  private Path fetch(HubClient hub, HubSnapshot snapshot, Path folder)
      throws IOException, ModelException {
    HubFile chosen = snapshot.model(file);
    err()
        .printf(
            Locale.ROOT,
            "%s at %.12s, licence %s: %s, %.1f MiB%n",
            snapshot.repository(),
            snapshot.commit(),
            snapshot.licence().isEmpty() ? "not stated" : snapshot.licence(),
            chosen.path(),
            chosen.bytes() / 1024.0 / 1024.0);
    if (HubSnapshot.isWeights(chosen.path())) {
      return fetchOriginal(hub, snapshot, folder);
    }
    if (chosen.path().endsWith(HubSnapshot.GGUF)) {
      // A part that is missing or too large must be found before the first download.
      List<HubFile> parts = new ArrayList<>();
      for (String part : GgufFile.partNames(chosen.path())) {
        if (!part.equals(chosen.path())) {
          parts.add(snapshot.file(part));
        }
      }
      for (HubFile part : parts) {
        hub.fetch(snapshot, part, folder, bar());
      }
      return hub.fetch(snapshot, chosen, folder, bar());
    }
    Path model = hub.fetch(snapshot, chosen, folder, bar());
    if (!chosen.path().endsWith(HubSnapshot.ONNX)) {
      return model;
    }
    for (String beside : OnnxFile.read(model).externalFiles()) {
      hub.fetch(snapshot, snapshot.beside(chosen, beside), folder, bar());
    }
    new TaskFilesDownload(hub, folder, err()).fetch(snapshot);
    return file.isEmpty() && LocalModel.lacksLayers(model)
        ? fetchWithAllLayers(hub, snapshot, folder)
        : model;
  }

  /** Downloads the weights of a repository, or else those of its original. */
  private Path fetchWithAllLayers(HubClient hub, HubSnapshot snapshot, Path folder)
      throws IOException {
    HubSnapshot source =
        snapshot.hasWeights() || snapshot.convertedFrom().isEmpty()
            ? snapshot
            : hub.list(HubReference.parse(HUB_SCHEME + snapshot.convertedFrom()));
    String fault = "the ONNX file lacks layers that modules.json lists";
    if (!source.hasWeights()) {
      throw new ConfigException(
          "%s, and %s has no weights to convert; pull the original model, or name the ONNX file with --file to send it tensors"
              .formatted(fault, source.repository()));
    }
    err().printf("%s, so the weights of %s are converted%n", fault, source.repository());
    return fetchOriginal(hub, source, folder);
  }

  /**
   * Downloads what the model's library loads. Its settings may show that the rest is not needed.
   */
  private Path fetchOriginal(HubClient hub, HubSnapshot snapshot, Path downloads)
      throws IOException {
    // A folder of its own, because an earlier pull may have left an ONNX file in the other.
    Path folder = downloads.resolve(snapshot.repository().replaceFirst(".*/", ""));
    for (HubFile file : snapshot.settingsFiles()) {
      hub.fetch(
          snapshot, file, folder.resolve(file.path()).resolveSibling(""), (bytes, total) -> {});
    }
    Original.requireNotGenerative(folder, snapshot.repository());
    for (HubFile file : snapshot.weightFiles()) {
      hub.fetch(snapshot, file, folder.resolve(file.path()).resolveSibling(""), bar());
    }
    return folder;
  }

  private Checksum checksum() {
    if (sha256.isEmpty()) {
      throw new ConfigException(
          "pass --sha256 HEX: a model is code, so the download must be verified; for a model on Hugging Face, write hf://OWNER/NAME");
    }
    return Checksum.sha256(sha256);
  }

  private Progress bar() {
    ProgressBar bar = ProgressBar.on(err());
    return (bytes, total) -> bar.show(bytes, total, "");
  }

  private PrintWriter err() {
    return spec.commandLine().getErr();
  }
}
