// SPDX-License-Identifier: Apache-2.0
/**
 * Runs the commands and applies the documents that the manual shows. Start reading at {@link
 * io.rhizome.it.manual.FirstStepsIT}.
 */
@NullMarked
package io.rhizome.it.manual;

import org.jspecify.annotations.NullMarked;
