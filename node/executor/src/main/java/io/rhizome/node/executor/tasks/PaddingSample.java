// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import io.rhizome.node.executor.Tensor;
import java.util.List;

/** A model's inputs for one text: as it is, and as it would be padded beside a longer one. */
public record PaddingSample(List<Tensor> plain, List<Tensor> padded) {}
