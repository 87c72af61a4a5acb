// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store;

import java.nio.file.Path;

/** The paths of a model file's content and chunk index in a store. */
record BlobPaths(Path blob, Path index) {}
