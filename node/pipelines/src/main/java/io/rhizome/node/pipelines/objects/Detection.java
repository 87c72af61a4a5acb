// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.objects;

/**
 * A box that a detector found in one frame.
 *
 * @param box has a positive width and height
 * @param index the place of its finding in the frame's result
 */
public record Detection(Box box, String label, double score, int index) {}
