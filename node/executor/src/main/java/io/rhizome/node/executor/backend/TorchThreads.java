// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import ai.djl.pytorch.jni.JniUtils;
import com.sun.jna.Function;
import com.sun.jna.NativeLibrary;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sets the number of threads for the calling thread's next PyTorch calls. PyTorch's own setter also
 * rebuilds a pool of the whole process and empties caches, which is too slow for each call. This
 * class therefore calls OpenMP and MKL, whose settings belong to one thread. Use it only after
 * PyTorch has started.
 */
final class TorchThreads {
  private static final Logger log = LoggerFactory.getLogger(TorchThreads.class);
  private static final List<Function> SETTERS = findSetters();

  private TorchThreads() {}

  static void set(int threads) {
    // The first call on a thread applies PyTorch's default, which would else overwrite ours later.
    if (JniUtils.getNumThreads() != threads) {
      SETTERS.forEach(setter -> setter.invokeVoid(new Object[] {threads}));
    }
  }

  private static List<Function> findSetters() {
    List<Function> setters = new ArrayList<>();
    if (!"1".equals(System.getProperty(TorchBackend.THREADS_PROPERTY))) {
      return setters; // The operator has chosen a number.
    }
    try {
      NativeLibrary torch = NativeLibrary.getInstance("torch_cpu");
      setters.add(torch.getFunction("omp_set_num_threads"));
      setters.add(torch.getFunction("MKL_Set_Num_Threads_Local"));
    } catch (LinkageError e) {
      // Only builds for x86 have MKL.
      if (setters.isEmpty()) {
        log.warn(
            "each TorchScript call uses one core, because OpenMP was not found: {}", e.toString());
      }
    }
    return setters;
  }
}
