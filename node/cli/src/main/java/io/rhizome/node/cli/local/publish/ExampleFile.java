// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.publish;

import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.memory.CallMemory;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.example.Example;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.api.json.InferRequestReader;
import io.rhizome.node.serving.api.json.OpenInferenceJson;
import io.rhizome.node.serving.dispatch.tensors.InferenceCodec;
import io.rhizome.store.Datatype;
import io.rhizome.text.ConfigException;
import io.rhizome.text.TextFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Reads the file of {@code --example}: an inference request, and optionally its answer. */
final class ExampleFile {
  private ExampleFile() {}

  /** Writes the example in the form that is signed, and returns that file. */
  static Path convert(Path given, Path work) throws IOException {
    if (Files.size(given) > 4L * Example.MAX_SIGNED_BYTES) {
      throw tooLarge(given);
    }
    byte[] json = TextFiles.read(given).getBytes(StandardCharsets.UTF_8);
    Path signed = work.resolve(Example.FILE);
    try {
      List<Tensor> inputs =
          InferenceCodec.decode(InferRequestReader.read(json).request().build()).inputs();
      new Example(inputs, answer(json), Example.USUAL_TOLERANCE).write(signed);
    } catch (MalformedException | RefusedException e) {
      throw new ConfigException("--example %s: %s".formatted(given, e.getMessage()), e);
    }
    if (Files.size(signed) > Example.MAX_SIGNED_BYTES) {
      throw tooLarge(given);
    }
    return signed;
  }

  /** A request may list outputs too, but only those with data are an answer. */
  private static List<Tensor> answer(byte[] json)
      throws IOException, MalformedException, RefusedException {
    JsonNode outputs =
        Json.MAPPER
            .reader()
            .with(JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS)
            .readTree(json)
            .path("outputs");
    if (outputs.findValue("data") == null) {
      return List.of();
    }
    ModelInferResponse.Builder answer =
        OpenInferenceJson.response(json, json.length, Example.MAX_SIGNED_BYTES, CallMemory.hold());
    List<Tensor> tensors = new ArrayList<>();
    for (int i = 0; i < answer.getOutputsCount(); i++) {
      ModelInferResponse.InferOutputTensor output = answer.getOutputs(i);
      tensors.add(
          new Tensor(
              output.getName(),
              Datatype.valueOf(output.getDatatype()),
              output.getShapeList(),
              answer.getRawOutputContents(i).asReadOnlyByteBuffer()));
    }
    return Collections.unmodifiableList(tensors);
  }

  private static ConfigException tooLarge(Path given) {
    return new ConfigException(
        "--example %s: a signed example has at most %d MiB; pass a smaller request"
            .formatted(given, Example.MAX_SIGNED_BYTES >> 20));
  }
}
