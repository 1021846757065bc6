# :4: mapping values are not allowed here
name: A board
chip: host
profile: sim: large
