// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.engine;

/** The response format of an engine API. */
interface AnswerFormat {
  /**
   * The token counts of a request.
   *
   * @param prompt the tokens in the prompt
   * @param cached the prompt tokens that came from the prefix cache
   * @param answer the generated tokens
   */
  record Usage(int prompt, int cached, int answer) {}

  /** The content type of a stream. */
  String streamType();

  /** Returns the stream event that carries one token. */
  String event(MockAnswer answer, int i);

  /** Returns the data that ends a stream after its last token. */
  String end(MockAnswer answer, Usage usage);

  /** Returns the body of a non-streaming response. */
  String whole(MockAnswer answer, Usage usage);
}
