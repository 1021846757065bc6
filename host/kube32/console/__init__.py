"""What commands show to their user: errors, findings, escaped text and help."""
