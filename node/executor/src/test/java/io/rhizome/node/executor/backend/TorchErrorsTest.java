// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.executor.InferenceException.Code;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class TorchErrorsTest {
  @Test
  void showsTheLastLineOfATraceback() {
    var e =
        new IllegalStateException(
            """
            The following operation failed.
            Traceback of TorchScript (most recent call last):
              File "m.py", line 3
                return a + b
            RuntimeError: sizes differ
            """);
    assertThat(TorchErrors.brief(e)).isEqualTo("RuntimeError: sizes differ");
  }

  @Test
  void showsTheTruncatedFirstLineOfOtherErrors() {
    assertThat(TorchErrors.brief(new IOException("not a ZIP archive\nException raised from")))
        .isEqualTo("not a ZIP archive");
    assertThat(TorchErrors.brief(new IOException("x".repeat(5000)))).hasSize(303);
    assertThat(TorchErrors.brief(new IllegalStateException())).isEqualTo("IllegalStateException");
  }

  @Test
  void tellsTheRemedyIfLibtorchDoesNot() {
    assertThat(
            TorchErrors.brief(
                new IllegalStateException(
                    "Could not run 'aten::empty_strided' with arguments from the 'CUDA' backend.\n"
                        + "PythonDispatcher: registered at PythonFallbackKernel.cpp:153")))
        .contains("model.cpu()");
    assertThat(TorchErrors.brief(new IllegalStateException("Unsupported IValue type.")))
        .contains("returns its tensors only");
  }

  @Test
  void showsTheRootCauseToo() {
    var e = new IllegalStateException("cannot extract", new IOException("No space left on device"));
    assertThat(TorchErrors.root(e)).isEqualTo("cannot extract: No space left on device");
  }

  @Test
  void recognisesOutOfMemoryErrors() {
    var e =
        new IllegalStateException("[enforce fail] DefaultCPUAllocator: can't allocate memory: 4");
    assertThat(TorchErrors.code(e, Code.MODEL_FAILED)).isEqualTo(Code.OUT_OF_MEMORY);
    assertThat(TorchErrors.code(new IOException("x"), Code.UNLOADABLE)).isEqualTo(Code.UNLOADABLE);
  }
}
