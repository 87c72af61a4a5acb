// SPDX-License-Identifier: Apache-2.0
/**
 * Reads models for {@code rhizome model push}: the repositories of Triton, the archives of
 * TorchServe, and the header of a GGUF file. Only the command line calls it. Start reading at
 * {@link io.rhizome.node.models.importing.ServerModel}.
 */
@NullMarked
package io.rhizome.node.models.importing;

import org.jspecify.annotations.NullMarked;
