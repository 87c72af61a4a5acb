// SPDX-License-Identifier: Apache-2.0
/** The uses of the mesh during a storm. Each checks the promises of the features that it uses. */
@NullMarked
package io.rhizome.storm.activities;

import org.jspecify.annotations.NullMarked;
