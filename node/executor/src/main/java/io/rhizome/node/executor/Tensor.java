// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import io.rhizome.store.Datatype;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * A named tensor in raw little-endian, row-major form.
 *
 * @param name the name declared in the manifest
 * @param datatype the element type
 * @param shape the dimensions
 * @param data the bytes between position and limit; never modified, and the caller must not reuse
 *     them during a call
 */
public record Tensor(String name, Datatype datatype, List<Long> shape, ByteBuffer data) {
  public Tensor {
    shape = List.copyOf(shape);
  }
}
