// SPDX-License-Identifier: Apache-2.0
/**
 * Tasks convert text, images or audio to a model's tensors, and its outputs to readable results.
 * Start reading at the port {@link io.rhizome.node.executor.tasks.ModelTask}. {@link
 * io.rhizome.node.executor.tasks.TaskType} lists the implementations, which are configured by
 * {@link io.rhizome.node.executor.tasks.TaskFiles}. Depends on the executor's tensors, on {@code
 * steps} for images, and on DJL's tokenizers.
 *
 * <p>A model's task: {@code RepositoryTask} -> {@code TaskType.describe}, which refuses what it
 * cannot apply; at the node, {@code TaskType.load} reads the same {@code ModelSettings}.
 *
 * <p>A YOLO file: {@code LocalModel} -> {@code OnnxFile.metadata} -> {@code TaskFiles.forOnnx}; at
 * the node, {@code YoloDetection} -> {@code YoloExport} and {@code Letterbox}.
 */
@NullMarked
package io.rhizome.node.executor.tasks;

import org.jspecify.annotations.NullMarked;
