// SPDX-License-Identifier: Apache-2.0
/**
 * Derives the features of drift from requests and answers, for the node and for the command line.
 * Depends on the codecs of tensors and images. Start reading at {@link
 * io.rhizome.node.observability.drift.features.TensorFeatures}.
 */
@NullMarked
package io.rhizome.node.observability.drift.features;

import org.jspecify.annotations.NullMarked;
