// SPDX-License-Identifier: Apache-2.0
/**
 * Decodes, resizes and encodes images. Knows nothing of a model's steps. The executor uses the
 * JDK's ImageIO only here. Start reading at {@link io.rhizome.node.executor.image.EncodedImage},
 * then {@link io.rhizome.node.executor.image.Resampling}.
 */
@NullMarked
package io.rhizome.node.executor.image;

import org.jspecify.annotations.NullMarked;
