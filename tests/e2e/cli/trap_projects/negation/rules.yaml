rules:
- while: ! door.open
  then: fan on
