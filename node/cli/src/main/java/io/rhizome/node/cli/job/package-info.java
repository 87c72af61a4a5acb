// SPDX-License-Identifier: Apache-2.0
/**
 * The commands of batch jobs, with their input and result files. Prints answers through {@code
 * infer}. Start reading at {@link io.rhizome.node.cli.job.JobSubmitCommand}.
 *
 * <p>A table as a job: {@code JobInputFile} -> {@code TextRows} -> {@code JobTexts}; results return
 * through {@code ResultTable}.
 */
@NullMarked
package io.rhizome.node.cli.job;

import org.jspecify.annotations.NullMarked;
