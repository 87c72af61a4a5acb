// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.bundle;

import com.google.protobuf.ByteString;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.output.TransferDisplay;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.models.bundles.format.BundleException;
import io.rhizome.node.models.bundles.format.BundleHead;
import io.rhizome.node.models.bundles.format.BundleWriter;
import io.rhizome.store.DurableFiles;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.BundleHeader;
import io.rhizome.v1.WriteBundleRequest;
import io.rhizome.v1.WriteBundleResponse;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome bundle write}: signs the bundle that a node makes, and saves it. */
@Command(
    name = "write",
    description =
        "Write the current policy, and any models and release, into one file for a site. Only that site's nodes can read it.")
final class BundleWriteCommand implements Callable<Integer> {
  private static final Pattern MODEL = Pattern.compile("([^:]+)(?::([1-9][0-9]{0,15}))?");

  /** The largest file on FAT32, which many sticks have. */
  private static final long FAT_BYTES = (1L << 32) - 1;

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeOption node = new NodeOption();

  @Parameters(paramLabel = "FILE", description = "The output file.")
  Path path = Path.of("");

  @Option(
      names = "--site",
      required = true,
      paramLabel = "SITE",
      description = "The site that the bundle is for.")
  String site = "";

  @Option(
      names = "--model",
      paramLabel = "NAME[:VERSION]",
      split = ",",
      description = "A model to carry (default version: the newest). Repeatable.")
  List<String> models = new ArrayList<>();

  @Option(names = "--release", description = "Carry the release that `rhizome upgrade` last named.")
  boolean release;

  @Option(
      names = "--platform",
      paramLabel = "PLATFORM",
      split = ",",
      description = "Carry that release only for this platform, such as linux-x86_64. Repeatable.")
  List<String> platforms = new ArrayList<>();

  @Option(
      names = "--whole-policy",
      description =
          "Carry the whole policy in place of a leaf's excerpt, for a node that has not heard that it lost its vote.")
  boolean wholePolicy;

  @Option(names = "--overwrite", description = "Replace the file if it exists.")
  boolean overwrite;

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  @Override
  public Integer call() throws IOException, StatusException, InterruptedException {
    WriteBundleRequest.Builder request =
        WriteBundleRequest.newBuilder()
            .setSite(site)
            .setWholePolicy(wholePolicy)
            .setRelease(release || !platforms.isEmpty())
            .addAllPlatforms(platforms);
    models.forEach(model -> request.addModels(parse(model)));
    requireWritable();
    Identity operator = node.operator.load();
    request.setSigner(ByteString.copyFrom(operator.nodeId().bytes()));
    try (NodeClient client = node.connect()) {
      BlockingClientCall<?, WriteBundleResponse> call =
          client.bundles(operator).writeBundle(request.build());
      WriteBundleResponse first = call.read();
      if (first == null || !first.getHeader().getSite().equals(site)) {
        throw new IOException("the node sent no bundle for site " + site);
      }
      first
          .getWarningsList()
          .forEach(text -> spec.commandLine().getErr().println("warning: " + text));
      BundleHead head = BundleHead.sign(byOwnClock(first.getHeader()), operator);
      save(head, call);
      BundleFile.describe(path, head, json, spec.commandLine().getOut());
      return 0;
    } catch (BundleException e) {
      throw BundleFile.refusal(path, e);
    }
  }

  private WriteBundleRequest.Model parse(String text) {
    Matcher parts = MODEL.matcher(text.strip());
    if (!parts.matches()) {
      throw new ParameterException(
          spec.commandLine(),
          "--model: '%s' is neither NAME nor NAME:VERSION, such as digits:2".formatted(text));
    }
    return WriteBundleRequest.Model.newBuilder()
        .setName(parts.group(1))
        .setVersion(parts.group(2) == null ? 0 : Long.parseLong(parts.group(2)))
        .build();
  }

  private void requireWritable() {
    if (Files.isDirectory(path)) {
      throw new ConfigException(
          "%s: is a directory; name a file, such as %s"
              .formatted(path, path.resolve(site + ".bundle")));
    }
    if (!overwrite && Files.exists(path)) {
      throw new ConfigException(path + ": already exists; --overwrite replaces it");
    }
    if (!Files.isDirectory(directory())) {
      throw new ConfigException(directory() + ": no such directory");
    }
  }

  private Path directory() {
    return Objects.requireNonNull(path.toAbsolutePath().getParent());
  }

  /** The node gives the age of its policy. The operator signs no time of another's clock. */
  private static BundleHeader byOwnClock(BundleHeader header) {
    long now = System.currentTimeMillis();
    long ageMillis = Math.max(0, header.getWrittenMillis() - header.getConfirmedMillis());
    return header.toBuilder()
        .setWrittenMillis(now)
        .setConfirmedMillis(header.getConfirmedMillis() == 0 ? 0 : Math.max(0, now - ageMillis))
        .build();
  }

  /** The file gets its name only once it is whole and on disk. */
  private void save(BundleHead head, BlockingClientCall<?, WriteBundleResponse> call)
      throws IOException, StatusException, InterruptedException {
    Path partial = path.resolveSibling(path.getFileName() + ".partial");
    TransferDisplay display = TransferDisplay.on(spec.commandLine().getErr(), "");
    Files.deleteIfExists(partial);
    OutputStream out = Files.newOutputStream(partial, StandardOpenOption.CREATE_NEW);
    try {
      try (out) {
        BundleWriter writer = new BundleWriter(head, out);
        for (WriteBundleResponse next = call.read(); next != null; next = call.read()) {
          writer.write(next.getChunk().toByteArray());
          display.sent(writer.writtenBytes(), head.headBytes() + head.bodyBytes());
        }
        writer.finish();
      } catch (IOException e) {
        throw new IOException(
            "cannot write the %d bytes of %s: %s%s"
                .formatted(
                    head.fileBytes(),
                    path,
                    e.getMessage(),
                    head.fileBytes() > FAT_BYTES
                        ? "; FAT32 takes at most 4 GiB in a file, and exFAT more"
                        : ""),
            e);
      }
      DurableFiles.forceAndRename(partial, path);
    } finally {
      Files.deleteIfExists(partial);
    }
  }
}
