// SPDX-License-Identifier: Apache-2.0
/**
 * Resolves the model name of a request to a version, by aliases, traffic splits and steering.
 * Depends on policy and {@code serving.stats}. Start reading at {@link
 * io.rhizome.node.models.names.ModelNames}.
 */
@NullMarked
package io.rhizome.node.models.names;

import org.jspecify.annotations.NullMarked;
