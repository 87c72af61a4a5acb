// SPDX-License-Identifier: Apache-2.0
/**
 * Writes and reads the manifest of a model, and finds the inputs and outputs that an ONNX file
 * declares. Clients and the daemon share this package, so it depends on neither. Start reading at
 * {@link io.rhizome.node.manifest.ManifestJson}.
 */
@NullMarked
package io.rhizome.node.manifest;

import org.jspecify.annotations.NullMarked;
