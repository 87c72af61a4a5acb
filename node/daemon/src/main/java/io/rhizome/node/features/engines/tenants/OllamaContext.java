// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.engines.tenants;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.filter.FilteringParserDelegate;
import com.fasterxml.jackson.core.filter.JsonPointerBasedFilter;
import com.fasterxml.jackson.core.filter.TokenFilter;
import io.rhizome.node.core.engines.JsonRequestBody;
import io.rhizome.node.core.engines.PromptSize;
import java.io.IOException;

/**
 * Chooses the {@code num_ctx} of a tenant's request. Ollama reloads a model for everyone if that
 * value changes, but silently cuts a prompt that does not fit. So a tenant gets the context that
 * the model has, and a larger one only if its request may need it.
 *
 * @param loadedTokens the context of the loaded model; 0 if it is not loaded
 * @param bodyBytes the size of the request's text
 * @param answerTokens the request's {@code num_predict}; 0 or less if it sets no limit
 */
record OllamaContext(int loadedTokens, int bodyBytes, long answerTokens) {
  /** The smallest context that Ollama chooses by itself. */
  private static final int DEFAULT_TOKENS = 4096;

  /** Few texts have fewer bytes for each token, so the estimate of a prompt errs high. */
  private static final int BYTES_PER_TOKEN = 3;

  private static final int ANSWER_TOKENS = 1024;

  /** Reads what a request of Ollama's API needs. */
  static OllamaContext of(int loadedTokens, byte[] body) throws IOException {
    try (JsonParser json =
        new FilteringParserDelegate(
            JsonRequestBody.JSON.createParser(body),
            new JsonPointerBasedFilter("/options/num_predict"),
            TokenFilter.Inclusion.ONLY_INCLUDE_ALL,
            false)) {
      boolean given = json.nextToken() != null && json.currentToken().isNumeric();
      return new OllamaContext(
          loadedTokens, PromptSize.textBytes(body), given ? (int) json.getDoubleValue() : 0);
    }
  }

  /** Returns whether the request needs no {@code num_ctx}. */
  boolean isDefaultEnough() {
    return present() <= DEFAULT_TOKENS && needed() <= present();
  }

  /**
   * Returns the context for a request that asks for this one. It grows in powers of two, so that a
   * growing conversation causes few reloads: 20 kB that ask for 128,000 tokens get 8,192.
   */
  long grant(long askedTokens) {
    if (needed() <= present()) {
      return present();
    }
    return Math.max(present(), Math.min(askedTokens, Long.highestOneBit(needed() - 1) << 1));
  }

  private long present() {
    return loadedTokens > 0 ? loadedTokens : DEFAULT_TOKENS;
  }

  private long needed() {
    return (long) bodyBytes / BYTES_PER_TOKEN + Math.max(ANSWER_TOKENS, answerTokens);
  }
}
