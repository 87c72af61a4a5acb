// SPDX-License-Identifier: Apache-2.0
/**
 * The commands that show pipelines and their results, and mend their faults. Start reading at
 * {@link io.rhizome.node.cli.pipeline.PipelineCommand}.
 */
@NullMarked
package io.rhizome.node.cli.pipeline;

import org.jspecify.annotations.NullMarked;
