// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import static org.assertj.core.api.Assertions.assertThat;

import ai.onnxruntime.OrtException;
import io.rhizome.node.executor.InferenceException.Code;
import org.junit.jupiter.api.Test;

/** Messages of ONNX Runtime 1.29 with its libraries for CUDA. */
class OnnxErrorsTest {
  private static final String POSITION =
      "Error code - ORT_FAIL - message: /onnxruntime_src/onnxruntime/core/session/provider.cc:1988"
          + " onnxruntime::Provider& onnxruntime::ProviderLibrary::Get() [ONNXRuntimeError] : 1 :"
          + " FAIL : ";

  @Test
  void namesTheLibraryThatIsMissing() {
    OrtException missing =
        new OrtException(
            POSITION
                + "Failed to load library /cuda/libonnxruntime_providers_cuda.so with error:"
                + " libcublasLt.so.12: cannot open shared object file: No such file or directory\n");

    assertThat(OnnxErrors.brief(missing))
        .startsWith("Failed to load library /cuda/libonnxruntime_providers_cuda.so")
        .endsWith("libcublasLt.so.12: cannot open shared object file: No such file or directory");
  }

  @Test
  void findsTheCauseBehindALongSignature() {
    OrtException failure =
        new OrtException(
            "[with ERRTYPE = cudnnStatus_t; bool THRW = true] ".repeat(10)
                + "CUDNN failure 1001: CUDNN_STATUS_NOT_INITIALIZED ; GPU=0 ; hostname=vm");

    assertThat(OnnxErrors.brief(failure))
        .isEqualTo("CUDNN failure 1001: CUDNN_STATUS_NOT_INITIALIZED");
  }

  @Test
  void leavesOutTheHostAndTheSourceOfACudaFailure() {
    OrtException failure =
        new OrtException(
            POSITION
                + "CUDA failure 2: out of memory ; GPU=0 ; hostname=vm ; file=/src/cuda.cc ;"
                + " line=69 ; expr=cudaMalloc(&p, size); ");

    assertThat(OnnxErrors.brief(failure)).isEqualTo("CUDA failure 2: out of memory");
    assertThat(OnnxErrors.code(failure, Code.MODEL_FAILED)).isEqualTo(Code.OUT_OF_MEMORY);
  }
}
