// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.convert;

import java.nio.file.Path;
import java.util.List;

/**
 * A converted model that is not yet checked.
 *
 * @param folder holds {@code model.onnx} and the files of its task
 * @param cases files of examples with the original's answers
 * @param library the original's library and its version
 * @param columns the names of the columns, if the model takes them as one matrix
 */
public record Conversion(Path folder, List<Path> cases, String library, List<String> columns) {}
