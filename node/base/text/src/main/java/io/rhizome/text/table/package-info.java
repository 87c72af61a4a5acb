// SPDX-License-Identifier: Apache-2.0
/**
 * Tables as people and spreadsheets save them: any usual separator and way to write numbers, with
 * or without a title.
 *
 * <p>Start reading at {@link io.rhizome.text.table.SavedTable}. May use Jackson and {@code
 * io.rhizome.text}.
 */
@NullMarked
package io.rhizome.text.table;

import org.jspecify.annotations.NullMarked;
