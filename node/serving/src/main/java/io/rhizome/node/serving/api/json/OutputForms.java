// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import com.google.protobuf.ByteString;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * The outputs that a client requested as binary tensor data.
 *
 * @param binary the default ({@code binary_data_output})
 * @param byName per-output overrides ({@code binary_data})
 */
public record OutputForms(boolean binary, SortedMap<String, Boolean> byName) {
  public OutputForms {
    byName = Collections.unmodifiableSortedMap(new TreeMap<>(byName));
  }

  /** Returns whether that output is wanted as binary. */
  public boolean binary(String output) {
    return byName.getOrDefault(output, binary);
  }

  /** The tensors that follow the JSON. */
  public List<ByteString> binaries(ModelInferResponse answer) {
    return IntStream.range(0, answer.getOutputsCount())
        .filter(i -> binary(answer.getOutputs(i).getName()))
        .mapToObj(answer::getRawOutputContents)
        .toList();
  }
}
