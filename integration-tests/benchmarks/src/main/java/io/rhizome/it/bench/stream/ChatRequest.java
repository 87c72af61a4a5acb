// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import java.nio.charset.StandardCharsets;

/**
 * A request for a streamed answer.
 *
 * @param number makes the prompt unique, so that no engine has it cached
 * @param promptTokens the minimum prompt length, in the mock engine's tokens
 */
record ChatRequest(String model, int number, int promptTokens, int tokens) {
  byte[] body() {
    String prompt = "%08d".formatted(number).repeat(Math.max(1, promptTokens / 2));
    return ("{\"model\":\"" + model + "\",\"stream\":true,\"max_tokens\":" + tokens)
        .concat(",\"messages\":[{\"role\":\"user\",\"content\":\"" + prompt + "\"}]}")
        .getBytes(StandardCharsets.UTF_8);
  }
}
