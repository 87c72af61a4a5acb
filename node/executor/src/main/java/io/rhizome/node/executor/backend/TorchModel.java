// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import ai.djl.Model;
import ai.djl.engine.EngineException;
import ai.djl.ndarray.NDArray;
import ai.djl.ndarray.NDList;
import ai.djl.ndarray.NDManager;
import ai.djl.ndarray.types.Shape;
import ai.djl.pytorch.engine.PtNDArray;
import ai.djl.pytorch.engine.PtNDManager;
import ai.djl.pytorch.engine.PtSymbolBlock;
import ai.djl.pytorch.jni.IValue;
import ai.djl.pytorch.jni.JniUtils;
import io.rhizome.node.executor.Headroom;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.RequestLimits;
import io.rhizome.node.executor.Tensor;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A TorchScript module in memory. */
final class TorchModel implements LoadedModel {
  // Uses DJL's low-level API, because Block.forward leaks its inputs if the model throws. All
  // threads share one block. Each call has an NDManager that frees its arrays, and closes its
  // IValues explicitly. The Model must stay referenced: BaseModel.finalize() closes the native
  // module.

  private static final Logger log = LoggerFactory.getLogger(TorchModel.class);

  /** Triton's name of an output ends with its place in the result, as in {@code OUTPUT__1}. */
  private static final Pattern PLACE = Pattern.compile("__(\\d{1,4})$");

  private final Model model;
  private final PtSymbolBlock block;
  private final List<TensorSpec> outputs;
  private final boolean usesFreeCores;
  private final boolean takesDictionary;

  /** The position of each declared input among the arguments, and of each output in the result. */
  private final int[] inputPositions;

  private final int[] outputPositions;

  /** Takes ownership of the model, unless the declared names contradict the signature. */
  TorchModel(Model model, Manifest manifest, TorchSignature signature) throws InferenceException {
    this.inputPositions = signature.bindInputs(manifest.inputs());
    this.outputPositions = signature.bindOutputs(manifest.outputs());
    this.takesDictionary = signature.takesDictionary();
    this.model = model;
    this.block = (PtSymbolBlock) model.getBlock();
    this.outputs = manifest.outputs();
    this.usesFreeCores = CallThreads.benefit(manifest) && !model.getNDManager().getDevice().isGpu();
    JniUtils.enableInferenceMode(block);
  }

  @Override
  public boolean needsWarmUp() {
    return true;
  }

  @Override
  public List<Tensor> run(List<Tensor> inputs) throws InferenceException {
    IValue[] arguments = new IValue[takesDictionary ? 1 : inputs.size()];
    // A thread-local setting. Without it, the second call with each new shape recompiles.
    JniUtils.setGraphExecutorOptimize(false);
    TorchThreads.set(usesFreeCores ? CallThreads.forCaller() : 1);
    try (NDManager manager = model.getNDManager().newSubManager()) {
      List<ByteBuffer> copies = ScratchMemory.copies(inputs);
      Map<String, PtNDArray> dictionary = new LinkedHashMap<>();
      for (int i = 0; i < inputs.size(); i++) {
        Tensor input = inputs.get(i);
        NDArray array =
            manager.create(copies.get(i), shape(input), TorchBackend.type(input.datatype()));
        if (takesDictionary) {
          dictionary.put(input.name(), (PtNDArray) array);
        } else {
          arguments[inputPositions[i]] = IValue.from((PtNDArray) array);
        }
      }
      if (takesDictionary) {
        arguments[0] = IValue.stringMapFrom(dictionary);
      }
      try (IValue result = block.forward(arguments)) {
        return read(result.toNDList((PtNDManager) manager));
      }
    } catch (EngineException | IllegalStateException | UnsupportedOperationException e) {
      throw new InferenceException(TorchErrors.code(e, Code.MODEL_FAILED), TorchErrors.brief(e), e);
    } finally {
      Headroom.current().release();
      for (IValue argument : arguments) {
        if (argument != null) {
          argument.close();
        }
      }
    }
  }

  private List<Tensor> read(NDList arrays) throws InferenceException {
    int[] positions =
        arrays.size() == outputs.size()
            ? outputPositions
            : outputs.stream().mapToInt(TorchModel::placeInName).toArray();
    if (IntStream.of(positions).anyMatch(place -> place >= arrays.size())) {
      throw new InferenceException(
          Code.MODEL_FAILED,
          "the model does not match its manifest: expected "
              + outputs.size()
              + " outputs "
              + outputs
              + ", got "
              + arrays.size());
    }
    List<NDArray> found = new ArrayList<>();
    long bytes = 0;
    for (int i = 0; i < outputs.size(); i++) {
      NDArray array = find(arrays, positions[i], outputs.get(i).name());
      found.add(array);
      bytes += array.size() * Math.max(1, array.getDataType().getNumOfBytes());
    }
    RequestLimits.requireOutputs(bytes);
    Headroom.current().reserve(bytes, 0);
    List<Tensor> tensors = new ArrayList<>(found.size());
    for (int i = 0; i < found.size(); i++) {
      tensors.add(read(outputs.get(i).name(), found.get(i)));
    }
    return tensors;
  }

  private static int placeInName(TensorSpec output) {
    Matcher place = PLACE.matcher(output.name());
    return place.find() ? Integer.parseInt(place.group(1)) : Integer.MAX_VALUE;
  }

  /** Finds a result by index, or by key if the model returns a dictionary, which is unordered. */
  private static NDArray find(NDList arrays, int index, String name) throws InferenceException {
    if (arrays.get(index).getName() == null) {
      return arrays.get(index);
    }
    for (NDArray array : arrays) {
      if (name.equals(array.getName())) {
        return array;
      }
    }
    throw new InferenceException(
        Code.MODEL_FAILED, "the model's dictionary has no key '" + name + "'");
  }

  private static Tensor read(String name, NDArray array) throws InferenceException {
    Datatype datatype = TorchBackend.datatype(array.getDataType());
    if (datatype == null) {
      throw new InferenceException(
          Code.MODEL_FAILED,
          "output '%s' is of a type that answers cannot carry (%s), such as bfloat16: convert it in the model, as in %s.float()"
              .formatted(name, array.getDataType(), name));
    }
    List<Long> shape = new ArrayList<>();
    for (long dimension : array.getShape().getShape()) {
      shape.add(dimension);
    }
    ByteBuffer data = array.toByteBuffer().order(ByteOrder.LITTLE_ENDIAN);
    return new Tensor(name, datatype, shape, data);
  }

  private static Shape shape(Tensor tensor) {
    return new Shape(tensor.shape().stream().mapToLong(Long::longValue).toArray());
  }

  @Override
  public void close() {
    boolean onGpu = model.getNDManager().getDevice().isGpu();
    model.close();
    if (onGpu) {
      // PyTorch keeps freed blocks for itself, and the driver counts them as used.
      try {
        JniUtils.emptyCudaCache();
      } catch (EngineException e) {
        log.warn("PyTorch did not free its GPU memory: {}", TorchErrors.brief(e));
      }
    }
    NativeMemory.trim();
  }
}
