// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.importing;

import io.rhizome.store.ProcessingStep;
import io.rhizome.store.TensorSpec;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/**
 * One version of a model, as another server has it.
 *
 * @param version its number there; 0 if it has none
 * @param folder holds the files of all versions
 * @param file its ONNX or TorchScript file
 * @param inputs empty if the server's settings declare none; the same for {@code outputs}
 * @param files further files, by their names in the manifest
 * @param notes name the settings that are not applied
 */
public record ServerModel(
    String name,
    long version,
    Path folder,
    Path file,
    List<TensorSpec> inputs,
    List<TensorSpec> outputs,
    Map<String, String> parameters,
    List<ProcessingStep> preprocess,
    List<ProcessingStep> postprocess,
    SortedMap<String, Path> files,
    List<String> notes) {}
