// SPDX-License-Identifier: Apache-2.0
/**
 * Turns the boxes of a video's frames into the events of objects, and tells which frames need not
 * run. It has no thread, clock or IO. Depends on {@code pipelines.sources}, {@code pipelines.steps}
 * and {@code resources}. Start reading at {@link io.rhizome.node.pipelines.objects.Scene}.
 *
 * <p>A frame's result: {@code ResultPublisher} -> {@code ObjectWatch} -> {@code Scene} -> {@code
 * Tracker}, then {@code ZoneVisit} and {@code LinePassage}; {@code BestSnapshots} adds the image,
 * and {@code SceneKeeper} carries the scene to the next owner.
 */
@NullMarked
package io.rhizome.node.pipelines.objects;

import org.jspecify.annotations.NullMarked;
