// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.Tensors;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;

/**
 * Accepts the shapes in which clients of other servers send a task's inputs. Triton's have a batch
 * dimension, as in [rows, 1]. A classifier also takes pairs of texts: as [rows, 2], or in a second
 * input. A model of texts and images also takes one kind alone, under the name of that kind.
 */
public final class TextShapes {
  /** The optional input of a classifier with the second text of each pair. */
  static final String PAIR = "text_pair";

  /** The input of a model that embeds both. Each element is a text or an image file. */
  public static final String TEXT_OR_IMAGE = "text_or_image";

  private TextShapes() {}

  /** Returns the inputs with one dimension each. Any other tensor stays, for the checks to name. */
  public static List<Tensor> flatten(Manifest manifest, List<Tensor> given) {
    if (given.stream().allMatch(tensor -> tensor.shape().size() != 2)) {
      return given;
    }
    List<Tensor> flat = new ArrayList<>();
    for (Tensor tensor : given) {
      if (isTable(tensor, 1)) {
        flat.add(
            new Tensor(tensor.name(), Datatype.BYTES, tensor.shape().subList(0, 1), tensor.data()));
      } else if (given.size() == 1 && takesPairs(manifest) && isTable(tensor, 2)) {
        flat.add(column(tensor, 0, tensor.name()));
        flat.add(column(tensor, 1, PAIR));
      } else {
        flat.add(tensor);
      }
    }
    return flat;
  }

  /** Returns the inputs that flat ones are checked against. */
  public static List<TensorSpec> expected(Manifest manifest, List<Tensor> given) {
    List<TensorSpec> specs = manifest.clientInputs();
    if (given.size() == 1
        && specs.get(0).name().equals(TEXT_OR_IMAGE)
        && List.of(TextTokenizer.TEXT, ImageSteps.IMAGE).contains(given.get(0).name())) {
      return List.of(new TensorSpec(given.get(0).name(), Datatype.BYTES, specs.get(0).shape()));
    }
    return given.size() == 2
            && takesPairs(manifest)
            && given.stream().anyMatch(tensor -> tensor.name().equals(PAIR))
        ? List.of(specs.get(0), new TensorSpec(PAIR, Datatype.BYTES, specs.get(0).shape()))
        : specs;
  }

  private static boolean takesPairs(Manifest manifest) {
    TaskSpec task = manifest.task();
    return task != null
        && (task.name().equals(TaskType.TEXT_CLASSIFICATION.id())
            || task.name().equals(TaskType.TEXT_REGRESSION.id()));
  }

  private static boolean isTable(Tensor tensor, long columns) {
    TensorSpec table = new TensorSpec("table", Datatype.BYTES, List.of(-1L, columns));
    return Tensors.outputMismatch(List.of(table), List.of(tensor)) == null;
  }

  private static Tensor column(Tensor table, int column, String name) {
    ByteBuffer rest = table.data().slice().order(ByteOrder.LITTLE_ENDIAN);
    int bytes = 0;
    for (int i = 0; rest.hasRemaining(); i++) {
      int length = Integer.BYTES + ByteStrings.next(rest).remaining();
      bytes += i % 2 == column ? length : 0;
    }
    ByteBuffer data = ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
    rest.rewind();
    for (int i = 0; rest.hasRemaining(); i++) {
      ByteBuffer element = ByteStrings.next(rest);
      if (i % 2 == column) {
        data.putInt(element.remaining()).put(element);
      }
    }
    return new Tensor(name, Datatype.BYTES, table.shape().subList(0, 1), data.flip());
  }
}
