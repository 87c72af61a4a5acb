// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

/**
 * A token of a text, or a special token.
 *
 * @param id the vocabulary index
 * @param type the token type id
 * @param text 0 for the first text, 1 for the second, -1 for special tokens
 * @param word the index of the token's word
 * @param start the start offset in code points; both offsets are 0 unless the task asked for them
 * @param end the end offset in code points, exclusive
 */
record Token(long id, long type, long text, long word, int start, int end) {
  /** True if both are pieces of one word. */
  boolean isOfSameWord(Token other) {
    return text == other.text && word == other.word;
  }
}
