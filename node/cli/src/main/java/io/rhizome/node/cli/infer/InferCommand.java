// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.infer;

import static java.util.concurrent.TimeUnit.MICROSECONDS;

import com.google.protobuf.ByteString;
import io.rhizome.client.calls.MediaRequest;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.executor.image.MediaFormat;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.PromptFields;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.api.json.InferBody;
import io.rhizome.node.serving.api.json.InferRequestReader;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome infer MODEL --input FILE}: asks any node for a prediction. */
@Command(
    name = "infer",
    description = "Send an inference request. The mesh routes it to a node that holds the model.")
public final class InferCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeOption node = new NodeOption();

  @Parameters(paramLabel = "MODEL", description = "The model's name.")
  String model = "";

  @Option(
      names = {"--input", "--image", "--audio"},
      paramLabel = "FILE",
      description =
          "An image or a recording, repeatable; or a request of the Open Inference Protocol v2 as JSON.")
  List<Path> inputs = List.of();

  @Mixin TextOptions texts = new TextOptions();

  @Option(
      names = {"--version", "--model-version"},
      paramLabel = "N",
      description = "The model version (default: the current one).")
  String version = "";

  @Option(
      names = "--timeout",
      paramLabel = "SECONDS",
      defaultValue = "30",
      description = "The request timeout (default: ${DEFAULT-VALUE}).")
  long timeoutSeconds;

  @Option(names = "--truncate", description = "Cut texts that are too long for the model.")
  boolean truncate;

  @Option(
      names = "--input-type",
      paramLabel = "TYPE",
      description =
          "What the texts are for, such as query or passage. An embedder reads its prompt for that first.")
  String inputType = "";

  @Option(names = "--json", description = "Print the response as Open Inference Protocol v2 JSON.")
  boolean json;

  @Override
  public Integer call() throws IOException {
    if (inputs.isEmpty() == texts.areEmpty()) {
      throw new ParameterException(spec.commandLine(), "pass either --input FILE or --text TEXT");
    }
    List<ByteString> files = new ArrayList<>();
    for (Path input : inputs) {
      files.add(ByteString.copyFrom(Files.readAllBytes(input)));
    }
    InferBody tensors = parse(files);
    try (NodeClient client = node.connect()) {
      var stub = client.inference().withDeadlineAfter(timeoutMicros(tensors), MICROSECONDS);
      ModelInferRequest.Builder request;
      if (tensors != null) {
        request = tensors.request();
      } else if (files.isEmpty()) {
        request = texts.request(MediaRequest.model(stub, model, version));
      } else {
        request = MediaRequest.of(MediaRequest.model(stub, model, version), files);
      }
      if (truncate) {
        Truncation.permit(request, true);
      }
      if (!inputType.isEmpty()) {
        PromptFields.put(request, PromptFields.INPUT_TYPE, inputType);
      }
      CallTimer timer = new CallTimer();
      ModelInferResponse response =
          stub.withInterceptors(timer.interceptors())
              .modelInfer(request.setModelName(model).setModelVersion(version).build());
      String took = timer.describe();
      PrintWriter out = spec.commandLine().getOut();
      InferResponseText text = new InferResponseText(response);
      if (json) {
        out.println(Json.document(text.json()));
      } else {
        text.print(
            out, texts.areEmpty() ? inputs.stream().map(Path::toString).toList() : texts.texts);
        out.flush();
        spec.commandLine().getErr().println(took);
      }
      return 0;
    }
  }

  /** Parses the single file as a JSON request. Returns null for media files or no files. */
  private @Nullable InferBody parse(List<ByteString> files) {
    if (files.isEmpty() || files.stream().anyMatch(InferCommand::isMedia)) {
      return null;
    }
    if (files.size() > 1) {
      throw new ConfigException(
          "--input can be repeated only for images and recordings: pass one request as JSON");
    }
    try {
      return InferRequestReader.read(files.get(0).toByteArray());
    } catch (MalformedException | RefusedException e) {
      throw new ConfigException(inputs.get(0) + ": " + e.getMessage(), e);
    }
  }

  private static boolean isMedia(ByteString file) {
    return MediaFormat.isDecoded(file.asReadOnlyByteBuffer());
  }

  /** Returns the shorter of {@code --timeout} and the request's own timeout. */
  private long timeoutMicros(@Nullable InferBody request) {
    long most = TimeUnit.SECONDS.toMicros(timeoutSeconds);
    return request == null || request.timeoutMicros() == 0
        ? most
        : Math.min(most, request.timeoutMicros());
  }
}
