"""Hand-written searches and models that the explorer is measured against."""
