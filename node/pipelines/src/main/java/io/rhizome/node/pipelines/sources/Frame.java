// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

import io.rhizome.node.executor.image.YuvImage;

/**
 * A whole picture of a video, upright and at most {@code source.width} wide. Boxes refer to it.
 *
 * @param streamMillis the time by the stream's own stamps, which never decreases within a run; for
 *     a file that is played once, the position in it
 */
public record Frame(YuvImage image, long streamMillis) {}
