// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.engine;

/** The form in which an API answers. */
interface AnswerFormat {
  /**
   * The tokens of a request.
   *
   * @param prompt those of its prompt
   * @param cached those of the prompt that were not processed again
   * @param answer those of its answer
   */
  record Usage(int prompt, int cached, int answer) {}

  /** The content type of a stream. */
  String streamType();

  /** The event with one token of a stream. */
  String event(MockAnswer answer, int i);

  /** The end of a stream, after its last token. */
  String end(MockAnswer answer, Usage usage);

  /** An answer that is no stream. */
  String whole(MockAnswer answer, Usage usage);
}
