// SPDX-License-Identifier: Apache-2.0
/** The tiny models that activities push, whose right answers are known. */
@NullMarked
package io.rhizome.storm.models;

import org.jspecify.annotations.NullMarked;
